/** `T` with `undefined` allowed for its optional properties. Distributes over unions. */
type Loose<T> = T extends object
  ? { readonly [K in keyof T]: object extends Pick<T, K> ? T[K] | undefined : T[K] }
  : never;

/** Returns the object without its undefined properties. An object that has none is returned without a copy. */
export function defined<T extends object>(value: NoInfer<Loose<T>>): T {
  return Object.values(value).includes(undefined)
    ? (Object.fromEntries(Object.entries(value).filter(([, member]) => member !== undefined)) as T)
    : (value as T);
}
