import type { Family } from '@skep/reasons';

/** Returns a data URL, because the icon must also change while the manager is unreachable. */
function icon(colour: string, mark: string): string {
  const shape = `<path d="M1 18v-7a9 9 0 0 1 18 0v7z" fill="${colour}"/>`;
  const glyph = `<path d="${mark}" fill="none" stroke="white" stroke-width="2" stroke-linecap="round"/>`;
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 20 20">${shape}${glyph}</svg>`;
  return `data:image/svg+xml,${encodeURIComponent(svg)}`;
}

const ICONS: Partial<Record<Family, string>> = {
  bad: icon('crimson', 'M7 8l6 6m0-6l-6 6'),
  warn: icon('darkgoldenrod', 'M10 6v5m0 4v0'),
  wait: icon('slategray', 'M7.5 8a2.5 2.5 0 1 1 2.5 2.5v1m0 3.5v0'),
};

let prefix = '';
let pageTitle = 'Skep';
let iconUrl = '/icon.svg';
let observer: MutationObserver | undefined;

function render(): void {
  document.title = prefix + pageTitle;
  for (const link of document.querySelectorAll(`link[rel="icon"]:not([href="${iconUrl}"])`)) {
    link.setAttribute('href', iconUrl);
  }
  // Next restores the static title and icon when it hydrates or navigates, which can be after a page has mounted.
  observer ??= new MutationObserver(render);
  observer.observe(document.head, { childList: true, subtree: true, characterData: true });
  observer.takeRecords();
}

export function setTabTitle(title: string): void {
  pageTitle = `${title} · Skep`;
  render();
}

/** Shows the cluster's state in the favicon, and the number of its problems before the title. */
export function setTabStatus(family: Family, count: number): void {
  const unknown = family === 'wait' ? '(?) ' : '';
  prefix = count > 0 ? `(${String(count)}) ` : unknown;
  iconUrl = ICONS[family] ?? '/icon.svg';
  render();
}
