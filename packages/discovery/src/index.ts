/** Finds the members of a new cluster whose addresses are not known in advance. */

export { clusterFromService } from "./discovery-service.ts";
export { clusterFromSrv } from "./srv.ts";
