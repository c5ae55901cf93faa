/**
 * `instanceof` across copies of this library. A process can have several: `@etcd-ts/client`, its
 * browser entry point, and the client that `etcd-ts` contains.
 */

/** Makes `instanceof type` accept the instances of every class with this name. */
export function brand(type: { readonly prototype: object }, name: string): void {
  const mark = Symbol.for(`etcd-ts.${name}`);
  // Bundlers rename classes, and Node prints an error with the name of its class.
  Object.defineProperty(type, "name", { value: name });
  Object.defineProperty(type.prototype, mark, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: object, value: unknown): boolean {
      // A subclass inherits this method, but must not accept all instances of its base class.
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === "object" && value !== null && mark in value;
    },
  });
}
