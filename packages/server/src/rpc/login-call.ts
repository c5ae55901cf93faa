/**
 * `Authenticate` checks name and password after the read barrier. Then an entry of the log lets
 * every member create the token; the entry never contains the password. If a user or role changes
 * meanwhile, the login starts again, so that the token is valid for the revision at which the
 * password was checked.
 */

import type { UnaryCall } from "@etcd-ts/grpc";
import type { EncodedMessage } from "@etcd-ts/mvcc";
import {
  type AuthenticateRequest,
  ERRORS,
  type InternalAuthenticateRequest,
  RaftRequestField,
  type Status,
} from "@etcd-ts/proto";
import type { Passwords } from "../auth/passwords.ts";
import { logFailedLogin } from "../log/auth-logging.ts";
import type { ServedMember } from "../node/served-member.ts";
import { BarrierRead } from "../read/read.ts";
import { reject, UnaryProposal } from "./unary.ts";

export class Login {
  constructor(
    private readonly call: UnaryCall,
    private readonly member: ServedMember,
    private readonly passwords: Passwords,
    private readonly request: AuthenticateRequest,
  ) {}

  begin(): void {
    if (this.call.cancelled) return;
    this.member.read(
      new BarrierRead((error) => {
        if (error !== undefined) return reject(this.call, error);
        const rejection = this.checkPassword();
        if (rejection !== undefined) this.reject(rejection, false);
      }, this.call),
    );
  }

  private checkPassword(): Status | undefined {
    const { auth, logins } = this.member;
    const { name, password } = this.request;
    if (!auth.enabled) return ERRORS.authNotEnabled;
    const user = auth.user(name);
    if (user === undefined || logins.kindName === "none") return ERRORS.authFailed;
    if (user.options?.noPassword) return ERRORS.noPasswordUser;
    const checkedAt = auth.revision;
    const storedHash = Buffer.from(user.password).toString("latin1");
    this.passwords.check(name, password, storedHash, {
      address: this.call.peer.address,
      isGone: () => this.call.cancelled,
      onResponse: (isRight) => {
        if (isRight === undefined) this.reject(ERRORS.tooManyRequests, false);
        else if (isRight) this.makeToken(checkedAt);
        else this.reject(ERRORS.authFailed, true);
      },
    });
    return undefined;
  }

  private reject(reason: Status, isPasswordWrong: boolean): void {
    logFailedLogin(this.member.memberLogger.logger, this.request.name, reason, isPasswordWrong);
    reject(this.call, reason);
  }

  private makeToken(checkedAt: number): void {
    const { member, call } = this;
    if (call.cancelled) return;
    call.peer.gate?.open();
    const request = { name: this.request.name, password: "", simpleToken: member.logins.newLetters() };
    const isStillGood = () => member.auth.revision === checkedAt;
    member.propose(new LoginProposal(call, request, isStillGood, () => this.begin()));
  }
}

class LoginProposal extends UnaryProposal {
  constructor(
    call: UnaryCall,
    request: InternalAuthenticateRequest,
    private readonly isStillGood: () => boolean,
    private readonly repeat: () => void,
  ) {
    super(call, { field: RaftRequestField.authenticate, request });
  }

  override succeed(result: EncodedMessage): void {
    if (this.isStillGood()) super.succeed(result);
    else this.repeat();
  }
}
