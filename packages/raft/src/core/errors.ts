/**
 * The expected ways in which a call to raft declines. They are values, not exceptions. The texts
 * are upstream's.
 */

export const PROPOSAL_DROPPED = "raft proposal dropped";
export const STEP_LOCAL_MESSAGE = "raft: cannot step raft local message";
export const STEP_PEER_NOT_FOUND = "raft: cannot step as peer not found";

export type RaftError = typeof PROPOSAL_DROPPED | typeof STEP_LOCAL_MESSAGE | typeof STEP_PEER_NOT_FOUND;
