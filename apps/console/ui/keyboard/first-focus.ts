const FIELD = 'input:not([type=hidden]), select, textarea';

/**
 * For `onOpenAutoFocus`: to the first field, else to the dialog itself, whose title is read then. The button that closes it
 * comes first in it: that would show its tip at once, which takes the first Escape.
 */
export function focusContent(event: Event): void {
  event.preventDefault();
  const { currentTarget: content } = event;
  if (content instanceof HTMLElement) {
    (content.querySelector<HTMLElement>(FIELD) ?? content).focus({ preventScroll: true });
  }
}
