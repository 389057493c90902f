const FIELD = 'input:not([type=hidden]), select, textarea';

/**
 * An `onOpenAutoFocus` handler that focuses the first field, or else the dialog, so that its title is announced. The
 * default would focus the close button, whose tooltip would then consume the first Escape.
 */
export function focusContent(event: Event): void {
  event.preventDefault();
  const { currentTarget: content } = event;
  if (content instanceof HTMLElement) {
    (content.querySelector<HTMLElement>(FIELD) ?? content).focus({ preventScroll: true });
  }
}
