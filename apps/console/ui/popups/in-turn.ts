/** Returns a handler that runs `original`, then `added` unless the default was prevented. */
export function inTurn<E extends { readonly defaultPrevented: boolean }>(
  own: ((event: E) => void) | undefined,
  added: (event: E) => void,
): (event: E) => void {
  return (event) => {
    own?.(event);
    if (!event.defaultPrevented) {
      added(event);
    }
  };
}
