/**
 * Encodes a value in two bytes: 0 is unknown, 1 is zero, and the other codes are on a logarithmic scale from {@link
 * SMALLEST} to {@link LARGEST}. The error is at most 0.04%.
 */
const SMALLEST = 1e-4;
const LARGEST = 1e18;
const CODES = 65_533;
const PER_CODE = Math.log(LARGEST / SMALLEST) / CODES;

export const UNKNOWN = 0;

export function encodeValue(value: number): number {
  if (!(value >= 0)) {
    return UNKNOWN;
  }
  return value < SMALLEST ? 1 : 2 + Math.round(Math.log(Math.min(value, LARGEST) / SMALLEST) / PER_CODE);
}

/** Returns NaN for an unknown value. */
export function decodeValue(code: number): number {
  return code === UNKNOWN ? Number.NaN : code === 1 ? 0 : SMALLEST * Math.exp((code - 2) * PER_CODE);
}
