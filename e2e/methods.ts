/** All methods of the services that upstream has. */
import { type Method, type Service, services } from "@etcd-ts/proto";

export const METHODS: readonly Method[] = (services as readonly Service[]).flatMap(({ methods }) =>
  Object.values(methods),
);

/** For example `KV/Range`. */
export function methodOf(name: string): Method {
  const method = METHODS.find(({ path }) => path.endsWith(`.${name}`));
  if (method === undefined) throw new Error(`there is no method ${name}`);
  return method;
}
