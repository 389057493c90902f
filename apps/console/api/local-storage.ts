/** Returns a value of the local storage, which can be unavailable in a private window. */
export function readLocal(key: string): string | undefined {
  try {
    return localStorage.getItem(key) ?? undefined;
  } catch {
    return undefined;
  }
}

/** Stores or removes a value. */
export function writeLocal(key: string, value: string | undefined): void {
  try {
    if (value === undefined) {
      localStorage.removeItem(key);
    } else {
      localStorage.setItem(key, value);
    }
  } catch {
    // The storage is full or unavailable, so the value lasts only as long as the page.
  }
}
