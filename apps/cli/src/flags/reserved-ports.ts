import { SwarmError } from '@skep/kernel';
import { PORT_RANGE_FORMAT, parsePortRange } from '@skep/model';

/** Parses `none`, or a comma-separated list of ports and ranges. */
export function parseReservedPorts(text: string | undefined): string[] | undefined {
  const entries = text === 'none' ? [] : text?.split(',').map((entry) => entry.trim());
  const invalid = entries?.find((entry) => parsePortRange(entry) === undefined);
  if (invalid !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      `--reserved-ports: "${invalid}" ${PORT_RANGE_FORMAT}; "none" clears the list`,
    );
  }
  return entries;
}
