/** Returns a handler that runs `original`, then `added` unless the default was prevented. */
export function composeHandlers<E extends { readonly defaultPrevented: boolean }>(
  original: ((event: E) => void) | undefined,
  added: (event: E) => void,
): (event: E) => void {
  return (event) => {
    original?.(event);
    if (!event.defaultPrevented) {
      added(event);
    }
  };
}
