/**
 * The services `v3lockpb.Lock` and `v3electionpb.Election` (`api-semantics.md`). Each call
 * runs a procedure until it ends or is cancelled. As upstream, errors reach the client without
 * their codes; the audit log has them.
 */

import type { ServerStreamListener, StreamCall } from "@etcd-ts/grpc";
import {
  ElectionService,
  ERRORS,
  encodeLeaderResponse,
  type LeaderRequest,
  type LeaderResponse,
  LockService,
  type Method,
  withoutCode,
} from "@etcd-ts/proto";
import {
  type AdmissionContext,
  type MethodRow,
  monitorLeader,
  serverStream,
  unary,
} from "../rpc/admission.ts";
import { whenCancelled } from "../rpc/authorization.ts";
import { reject } from "../rpc/unary.ts";
import { campaign, currentLeader, observe, proclaim, resign } from "./election.ts";
import { internalRouter, LocalClient } from "./local-client.ts";
import { lock, unlock } from "./lock.ts";
import { type Procedure, Running, result } from "./procedure.ts";

export function concurrencyMethods(context: AdmissionContext): MethodRow[] {
  const router = internalRouter(context.member);
  const procedure = <Request, Response>(
    method: Method<Request, Response>,
    begin: (client: LocalClient, request: Request) => Procedure<Response>,
  ) =>
    unary(method, {
      access: "per-request",
      handle(member, call, request) {
        const client = new LocalClient(router, call);
        const running = new Running(begin(client, request), member, (outcome) => {
          if (outcome.ok) return call.respond(method.response.encode(outcome.value));
          context.audit?.onFailure(call, outcome.error);
          reject(call, withoutCode(outcome.error));
        });
        whenCancelled(call, () => running.cancel());
      },
    });
  const election = ElectionService.methods;
  return [
    { ...procedure(LockService.methods.lock, lock), openEnded: true },
    procedure(LockService.methods.unlock, unlock),
    { ...procedure(election.campaign, campaign), openEnded: true },
    procedure(election.proclaim, proclaim),
    procedure(election.resign, resign),
    procedure(election.leader, currentLeader),
    serverStream(election.observe, {
      access: "per-request",
      openEnded: true,
      handle: (_, call, request) => onObserve(context, new LocalClient(router, call), call, request),
    }),
  ];
}

function onObserve(
  { member, audit }: AdmissionContext,
  client: LocalClient,
  call: StreamCall,
  request: LeaderRequest,
): ServerStreamListener {
  let resume: (() => void) | undefined;
  function* send(leader: LeaderResponse): Procedure<void> {
    const hasRoom = call.send(encodeLeaderResponse(leader));
    if (hasRoom) return;
    yield* result<void>((settle) => {
      resume = () => settle({ ok: true, value: undefined });
      return () => {};
    });
  }
  const running = new Running(observe(client, request, send), member, (outcome) => {
    if (!outcome.ok) audit?.onFailure(call, outcome.error);
    forgetLeader();
    // As upstream, a failed observation ends without an error.
    call.end();
  });
  const forgetLeader = monitorLeader(member, call, () => {
    running.cancel();
    reject(call, ERRORS.noLeader);
  });
  return {
    onCancel() {
      running.cancel();
      forgetLeader();
    },
    onDrain() {
      resume?.();
      resume = undefined;
    },
  };
}
