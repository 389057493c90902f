/** Formats bytes in the syntax of forms and compose files, such as `512M`. */
export function bytesText(bytes: number | undefined): string {
  if (bytes === undefined) {
    return '';
  }
  const units = ['G', 'M', 'K'] as const;
  for (const [at, unit] of units.entries()) {
    const size = 1024 ** (units.length - at);
    if (bytes >= size && bytes % size === 0) {
      return `${String(bytes / size)}${unit}`;
    }
  }
  return String(bytes);
}

export function durationText(nanoseconds: number | undefined): string {
  if (nanoseconds === undefined) {
    return '';
  }
  return nanoseconds % 1e9 === 0 ? `${String(nanoseconds / 1e9)}s` : `${String(nanoseconds / 1e6)}ms`;
}

export function cpusText(nanos: number | undefined): string {
  return nanos === undefined ? '' : String(nanos / 1e9);
}

/** Formats a spec value for display. Numbers with units are exact, so that different values never look equal. */
export function valueText(path: string, value: unknown): string {
  if (value === undefined || value === null) {
    return '';
  }
  if (typeof value !== 'number') {
    return typeof value === 'string' ? value : JSON.stringify(value);
  }
  if (path.endsWith('.nanoCpus')) {
    return cpusText(value);
  }
  if (path.endsWith('Bytes')) {
    return bytesText(value);
  }
  return path.endsWith('Ns') ? durationText(value) : String(value);
}
