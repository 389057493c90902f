import {
  SwarmError,
  containsIp,
  formatPrefix,
  overlapsPrefix,
  parseIp,
  parsePrefix,
  type IpFamily,
  type IpPrefix,
} from '@skep/kernel';

/** An address pool as the user specifies it. */
export interface PoolSpec {
  readonly subnet?: string;
  readonly gateway?: string;
  readonly range?: string;
  /** Addresses reserved for other machines on the subnet, by name. */
  readonly auxiliary?: Readonly<Record<string, string>>;
}

const FAMILY_NAME: Readonly<Record<IpFamily, string>> = { 4: 'IPv4', 6: 'IPv6' };

/**
 * Validates pools and reports all errors at once, with Docker's messages. Pools without a subnet are skipped.
 * @throws SwarmError `invalid_argument`.
 */
export function checkPools(pools: readonly PoolSpec[]): void {
  const errors = pools.flatMap((pool) => (pool.subnet === undefined ? [] : poolErrors(pool, pool.subnet)));
  if (errors.length > 0) {
    const separator = errors.length > 1 ? '\n* ' : '\n';
    throw new SwarmError('invalid_argument', ['invalid network config:', ...errors].join(separator));
  }
}

/** Returns the family of a pool's subnet, or undefined if the subnet is absent or invalid. */
export function familyOf({ subnet }: PoolSpec): IpFamily | undefined {
  return subnet === undefined ? undefined : parsePrefix(subnet)?.family;
}

function poolErrors(pool: PoolSpec, text: string): string[] {
  const prefix = parsePrefix(text);
  if (prefix === undefined) {
    return [`invalid subnet ${text.slice(0, 80)}: invalid CIDR block notation`];
  }
  const named: readonly (readonly [string, string])[] = [
    ...(pool.gateway === undefined ? [] : [[`gateway ${pool.gateway}`, pool.gateway] as const]),
    ...Object.entries(pool.auxiliary ?? {}).map(([name, aux]) => [`auxiliary address ${name}`, aux] as const),
  ];
  return [
    ...hostBitErrors('subnet', text, prefix),
    ...(pool.range === undefined ? [] : rangeErrors(pool.range, prefix)),
    ...named.flatMap(([what, one]) => {
      const reason = addressError(one, prefix);
      return reason === undefined ? [] : [`invalid ${what.slice(0, 120)}: ${reason}`];
    }),
  ];
}

/** Reports a CIDR that has host bits set. */
function hostBitErrors(what: string, text: string, prefix: IpPrefix): string[] {
  return parseIp(text.split('/')[0] ?? '')?.value === prefix.first
    ? []
    : [`invalid ${what} ${text}: it should be ${formatPrefix(prefix)}`];
}

function rangeErrors(text: string, subnet: IpPrefix): string[] {
  const prefix = parsePrefix(text);
  if (prefix === undefined) {
    return [`invalid ip-range ${text.slice(0, 80)}: invalid CIDR block notation`];
  }
  const invalid = `invalid ip-range ${text}:`;
  if (prefix.family !== subnet.family) {
    return [`${invalid} parent subnet is an ${FAMILY_NAME[subnet.family]} block`];
  }
  return [
    ...(prefix.prefixLength < subnet.prefixLength
      ? [`${invalid} CIDR block is bigger than its parent subnet ${formatPrefix(subnet)}`]
      : []),
    ...hostBitErrors('ip-range', text, prefix),
    ...(overlapsPrefix(subnet, prefix)
      ? []
      : [`${invalid} parent subnet ${formatPrefix(subnet)} doesn't contain ip-range`]),
  ];
}

function addressError(text: string, subnet: IpPrefix): string | undefined {
  const address = parseIp(text);
  if (address === undefined) {
    return 'invalid address';
  }
  if (address.family !== subnet.family) {
    return `parent subnet is an ${FAMILY_NAME[subnet.family]} block`;
  }
  return containsIp(subnet, address)
    ? undefined
    : `parent subnet ${formatPrefix(subnet)} doesn't contain this address`;
}
