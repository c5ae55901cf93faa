/**
 * Notifies systemd that the server is ready, with a datagram to the socket that systemd names. The
 * main process must send it, because a unit accepts no other sender by default.
 */

import { errorMessage } from "./errors.ts";
import { HERE, type Logger } from "./logger.ts";
import { sendDatagram } from "./real-system-calls.ts";

export function notifyInitDaemon(log: Logger): void {
  log.info(HERE, "notifying init daemon");
  const socket = process.env.NOTIFY_SOCKET ?? "";
  try {
    if (socket !== "") sendDatagram(socket, "READY=1");
    log.info(HERE, "successfully notified init daemon");
  } catch (error) {
    const reason = errorMessage(error);
    log.error(HERE, "failed to notify systemd for readiness", { error: reason });
  }
}
