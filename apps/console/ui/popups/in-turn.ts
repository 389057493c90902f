/** Runs a control's own handler, then one that is added to it, unless the first prevents what would follow. */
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
