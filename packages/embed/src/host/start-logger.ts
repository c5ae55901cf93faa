/**
 * The log lines of a start, in upstream's words and order, from the first check of the data
 * directory until clients are served. Scripts wait for some of these lines, so each one is logged
 * only when it is true.
 */

import {
  formatDuration,
  formatMilliseconds,
  HERE,
  humanBytes,
  isTls,
  type Logger,
  MILLISECOND,
} from "@etcd-ts/base";
import {
  type DatabaseSizes,
  hex,
  type Member,
  type MemberLog,
  MemberLogger,
  type Membership,
  requestTimeoutMs,
  sizeFields,
} from "@etcd-ts/server";
import type { DataDirectory, OpenedDatabase } from "@etcd-ts/storage";
import { type Config, effective } from "../config/config.ts";
import type { DirKind } from "../config/data-dir.ts";
import { SERVER_VERSION } from "../config/version.ts";
import { configDump, texts } from "./config-dump.ts";

const QUOTA_RECOMMENDED_BYTES_MAX = 8 * 1024 ** 3;
const REQUEST_RECOMMENDED_BYTES_MAX = 10 * 1024 ** 2;
const QUOTA_NAME = "v3-applier";
const PURGE_INTERVAL = "30s";
/** Size of an encoded empty `raftpb.Snapshot`. */
const EMPTY_SNAPSHOT_BYTES = 6;

export interface FileSizes {
  readonly size: number;
  readonly sizeInUse: number;
}

export class StartLogger {
  constructor(
    private readonly log: Logger,
    private readonly config: Config,
  ) {}

  // ---- before anything is opened ----------------------------------------------------------------

  dataDirectory(kind: DirKind): void {
    const fields = { "data-dir": this.config.dataDir, "dir-type": kind };
    if (kind === "member") this.log.info(HERE, "server has already been initialized", fields);
    else this.log.info(HERE, "Initialize and start etcd server", fields);
  }

  peerListeners(): void {
    const urls = texts(this.config.listenPeerUrls);
    this.log.info(HERE, "configuring peer listeners", { "listen-peer-urls": urls });
  }

  clientListeners(): void {
    const { log, config } = this;
    log.info(HERE, "configuring client listeners", {
      "listen-client-urls": texts(config.listenClientUrls),
    });
    for (const { text } of [...config.listenClientUrls, ...config.listenClientHttpUrls].filter(
      (url) => !isTls(url),
    )) {
      if (config.certFile !== "" || config.keyFile !== "" || config.autoTls)
        log.warn(
          HERE,
          "scheme is http or unix while key and cert files are present; ignoring key and cert files",
          { "client-url": text },
        );
      if (config.clientCertAuth)
        log.warn(
          HERE,
          "scheme is http or unix while --client-cert-auth is enabled; ignoring client cert auth for this URL",
          { "client-url": text },
        );
    }
  }

  starting(kind: DirKind): void {
    const { log, config } = this;
    log.info(HERE, "starting an etcd server", configDump(config, kind === "member"));
    if (config.maxRequestBytes > REQUEST_RECOMMENDED_BYTES_MAX)
      log.warn(HERE, "exceeded recommended request limit", {
        "max-request-bytes": config.maxRequestBytes,
        "max-request-size": humanBytes(config.maxRequestBytes),
        "recommended-request-bytes": REQUEST_RECOMMENDED_BYTES_MAX,
        "recommended-request-size": humanBytes(REQUEST_RECOMMENDED_BYTES_MAX),
      });
  }

  // ---- the database and the log -----------------------------------------------------------------

  databaseOpening(path: string): void {
    const noSync = this.config.unsafeNoFsync;
    this.log
      .named("bbolt")
      .info(
        HERE,
        `Opening db file (${path}) with mode -rw------- and with options: {NoFreelistSync: true, NoSync: ${noSync}}`,
      );
  }

  droppingV2Data(found: string): void {
    this.log.warn(HERE, "dropping v2 data, as --v2-deprecation allows", { found });
  }

  directoryInUse(path: string): void {
    this.log.warn(HERE, "waiting for another process that uses this data directory", {
      path,
    });
  }

  directoryStillInUse(path: string, tookMs: number): void {
    this.log.info(HERE, "db file is flocked by another process, or taking too long", {
      path,
      took: formatMilliseconds(tookMs),
    });
  }

  databaseOpened(path: string, tookMs: number): void {
    const { log } = this;
    log.named("bbolt").info(HERE, `Opening bbolt db (${path}) successfully`);
    log.info(HERE, "opened backend db", { path, took: formatMilliseconds(tookMs) });
  }

  /** The database has fewer free bytes than the threshold. */
  defragmentationSkipped(sizes: DatabaseSizes, thresholdBytes: number): void {
    this.log.info(HERE, "Skipping defragmentation", {
      ...sizeFields(sizes),
      "bootstrap-defrag-threshold-bytes": thresholdBytes,
      "bootstrap-defrag-threshold": humanBytes(thresholdBytes),
    });
  }

  /**
   * Called when the log was read or created, the database was checked, and its records were loaded.
   */
  restored(
    isNew: boolean,
    log: MemberLog,
    opened: OpenedDatabase,
    membership: Membership,
    sizes: FileSizes,
  ): void {
    const out = this.log;
    const { nodeId, clusterId } = log.metadata;
    const ids = { "cluster-id": hex(clusterId), "local-member-id": hex(nodeId) };
    out.info(HERE, "restore consistentIndex", { index: opened.consistentIndex });
    if (isNew) {
      out.info(HERE, "bootstrapping cluster");
      out.info(HERE, "bootstrapping storage");
      out.info(HERE, "bootstrapping raft");
      out.info(HERE, "starting local member", ids);
    } else {
      this.restarting(log, opened, sizes);
      out.info(HERE, "restarting local member", {
        ...ids,
        "commit-index": log.hardState.commit,
      });
      out.info(HERE, "bootstrapping cluster");
      out.info(HERE, "bootstrapping storage");
      this.recovered(new MemberLogger(out, nodeId, clusterId), membership);
      const voters = membership.voters().map((id) => `voters:${id}`);
      const learners = membership.learners().map((id) => `learners:${id}`);
      out.info(HERE, "Constructed a new raft snapshot from v3 state", {
        index: log.snapshot.index,
        term: log.snapshot.term,
        confState: [...voters, ...learners].join(" "),
      });
      out.info(HERE, "bootstrapping raft");
    }
    out.info(HERE, "bootstrap successfully");
  }

  private restarting(
    { snapshot }: MemberLog,
    { consistentIndex }: OpenedDatabase,
    { size, sizeInUse }: FileSizes,
  ): void {
    const { log } = this;
    log.info(HERE, "constructed a snapshot from WAL record", {
      "snapshot-index": snapshot.index,
      "snapshot-size": EMPTY_SNAPSHOT_BYTES,
      confState: "<nil>",
      "walSnaps-count": 1,
    });
    log.info(HERE, "Skipping snapshot backend", {
      "consistent-index": consistentIndex,
      "snapshot-index": snapshot.index,
    });
    log.info(HERE, "recovered v3 backend", {
      "backend-size-bytes": size,
      "backend-size": humanBytes(size),
      "backend-size-in-use-bytes": sizeInUse,
      "backend-size-in-use": humanBytes(sizeInUse),
    });
    log.info(HERE, "Bootstrapping WAL from snapshot");
  }

  private recovered(lines: MemberLogger, membership: Membership): void {
    for (const member of membership.list()) lines.recovered(member);
    if (membership.version !== undefined) lines.versionRecovered(membership.version);
  }

  // ---- the member -------------------------------------------------------------------------------

  memberCreated(member: Member, log: MemberLog): void {
    const out = this.log;
    if (this.config.authToken === "simple" || this.config.authToken === "")
      out.warn(HERE, "simple token is not cryptographically signed");
    const { compactRevision, currentRevision } = member.store;
    if (compactRevision > 0)
      out.info(HERE, "restored last compact revision", {
        "meta-bucket-name-key": "finishedCompactRev",
        "restored-compact-revision": compactRevision,
      });
    out.info(HERE, "kvstore restored", { "current-rev": currentRevision });
    this.quota();
    const { version } = member.membership;
    out.info(HERE, "starting etcd server", {
      "local-member-id": hex(member.id),
      "local-server-version": SERVER_VERSION,
      ...(version === undefined ? {} : { "cluster-id": hex(log.metadata.clusterId) }),
      "cluster-version": version === undefined ? "to_be_decided" : version.replace(/\.\d+$/, ""),
    });
  }

  private quota(): void {
    const { log, config } = this;
    const { quotaBytes } = effective(config);
    const size = { "quota-size-bytes": quotaBytes, "quota-size": humanBytes(quotaBytes) };
    const name = { "quota-name": QUOTA_NAME };
    if (config.quotaBackendBytes < 0)
      log.info(HERE, "disabled backend quota", {
        ...name,
        "quota-size-bytes": config.quotaBackendBytes,
      });
    else if (config.quotaBackendBytes === 0)
      log.info(HERE, "enabled backend quota with default value", { ...name, ...size });
    else {
      if (quotaBytes > QUOTA_RECOMMENDED_BYTES_MAX)
        log.warn(HERE, "quota exceeds the maximum value", {
          ...name,
          ...size,
          "quota-maximum-size-bytes": QUOTA_RECOMMENDED_BYTES_MAX,
          "quota-maximum-size": humanBytes(QUOTA_RECOMMENDED_BYTES_MAX),
        });
      log.info(HERE, "enabled backend quota", { ...name, ...size });
    }
  }

  /** Called when the member runs, but does not serve clients yet. */
  running(member: Member, directory: DataDirectory): void {
    const { log, config } = this;
    const id = { "local-member-id": hex(member.id) };
    if (config.initialElectionTickAdvance && member.membership.list().length === 1) {
      const electionTicks = Math.floor(config.electionTimeout / config.heartbeatInterval);
      const ticks = electionTicks - 1;
      log.info(HERE, "started as single-node; fast-forwarding election ticks", {
        ...id,
        "forward-ticks": ticks,
        "forward-duration": formatDuration(ticks * config.heartbeatInterval * MILLISECOND),
        "election-ticks": electionTicks,
        "election-timeout": formatDuration(config.electionTimeout * MILLISECOND),
      });
    }
    log.info(HERE, "now serving peer/client/metrics", {
      ...id,
      "initial-advertise-peer-urls": texts(config.initialAdvertisePeerUrls),
      "listen-peer-urls": texts(config.listenPeerUrls),
      "advertise-client-urls": texts(config.advertiseClientUrls),
      "listen-client-urls": texts(config.listenClientUrls),
      "listen-metrics-urls": texts(config.listenMetricsUrls),
    });
    this.purging(directory.snap, "snap.db", config.maxSnapshots);
    this.purging(directory.snap, "snap", config.maxSnapshots);
    this.purging(directory.wal, "wal", config.maxWals);
    for (const { host: address } of config.listenPeerUrls) {
      log.info(HERE, "serving peer traffic", { address });
      log.info(HERE, "cmux::serve", { address });
    }
  }

  private purging(dir: string, suffix: string, max: number): void {
    if (max === 0) return;
    this.log.info(HERE, "started to purge file", {
      dir,
      suffix,
      max,
      interval: PURGE_INTERVAL,
    });
  }

  published(member: Member, clusterId: bigint): void {
    const { name, advertiseClientUrls, electionTimeout } = this.config;
    this.log.info(HERE, "published local member to cluster through raft", {
      "local-member-id": hex(member.id),
      "local-member-attributes": `{Name:${name} ClientURLs:[${texts(advertiseClientUrls).join(" ")}]}`,
      "cluster-id": hex(clusterId),
      "publish-timeout": formatDuration(requestTimeoutMs(electionTimeout) * MILLISECOND),
    });
  }

  ready(): void {
    this.log.info(HERE, "ready to serve client requests");
  }

  serving(): void {
    const { log, config } = this;
    log.info(HERE, "grpc service status changed", { service: "", status: "SERVING" });
    const split = config.listenClientHttpUrls.length > 0;
    for (const url of config.listenClientUrls)
      this.servingAt(url.host, isTls(url), split ? "grpc" : "grpc+http");
    for (const url of config.listenClientHttpUrls) this.servingAt(url.host, isTls(url), "http");
  }

  private servingAt(address: string, tls: boolean, traffic: string): void {
    const fields = { traffic, address };
    if (tls) this.log.info(HERE, "serving client traffic securely", fields);
    else this.log.info(HERE, "serving client traffic insecurely; this is strongly discouraged!", fields);
  }
}

export function logWalRepair(log: Logger, repair: MemberLog["repair"]): void {
  if (repair === undefined) return;
  const { segment: path, offset, copy } = repair;
  log.warn(HERE, "repaired WAL: truncated a torn last record", { path, offset, copy });
}
