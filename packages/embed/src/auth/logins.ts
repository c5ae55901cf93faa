/** Creates the logins from the server's flags. */

import { randomInt } from "node:crypto";
import { errorMessage, HERE, type Logger, type Random } from "@etcd-ts/base";
import { Logins } from "@etcd-ts/server";
import { readAuthToken } from "../config/auth-token.ts";
import type { Config } from "../config/config.ts";

const BCRYPT_COST_MIN = 4;
const BCRYPT_COST_MAX = 31;
const BCRYPT_COST_DEFAULT = 10;

const SECRETS: Random = {
  uint32: () => randomInt(2 ** 32),
  below: (bound) => randomInt(bound),
};

/** Throws if the kind of tokens cannot be used. */
export function loginsOf({ authToken, authTokenTtl, clientCertAuth }: Config, log: Logger): Logins {
  try {
    const kind = readAuthToken(authToken, authTokenTtl, log);
    return new Logins(kind, {
      secrets: SECRETS,
      wallMs: () => Date.now(),
      takesCertificates: clientCertAuth,
    });
  } catch (reason) {
    const error = errorMessage(reason);
    log.warn(HERE, "failed to create token provider", { error });
    throw reason;
  }
}

export function bcryptCostOf({ bcryptCost }: Config, log: Logger): number {
  if (bcryptCost >= BCRYPT_COST_MIN && bcryptCost <= BCRYPT_COST_MAX) return bcryptCost;
  log.warn(HERE, "use default bcrypt cost instead of the invalid given cost", {
    "min-cost": BCRYPT_COST_MIN,
    "max-cost": BCRYPT_COST_MAX,
    "default-cost": BCRYPT_COST_DEFAULT,
    "given-cost": bcryptCost,
  });
  return BCRYPT_COST_DEFAULT;
}
