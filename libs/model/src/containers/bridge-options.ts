import { parseIp } from '@skep/kernel';

const BRIDGE = 'com.docker.network.bridge.';

/** The options of Docker's bridge driver that local networks implement. */
export const BRIDGE_OPTION = {
  name: `${BRIDGE}name`,
  masquerade: `${BRIDGE}enable_ip_masquerade`,
  icc: `${BRIDGE}enable_icc`,
  hostBinding: `${BRIDGE}host_binding_ipv4`,
  mtu: 'com.docker.network.driver.mtu',
} as const;

/** Parses a boolean option with the spellings that Docker accepts. Returns undefined for any other value. */
export function parseBooleanOption(value: string | undefined): boolean | undefined {
  if (/^(1|t|true)$/i.test(value ?? '')) {
    return true;
  }
  return /^(0|f|false)$/i.test(value ?? '') ? false : undefined;
}

/** Docker's defaults. Every network behaves like this, so these values need no implementation. */
const DEFAULTS = new Map<string, string | boolean>([
  [BRIDGE_OPTION.masquerade, true],
  [BRIDGE_OPTION.hostBinding, '0.0.0.0'],
  [BRIDGE_OPTION.icc, true],
  [`${BRIDGE}default_bridge`, false],
  [`${BRIDGE}inhibit_ipv4`, false],
  [`${BRIDGE}gateway_mode_ipv4`, 'nat'],
  [`${BRIDGE}gateway_mode_ipv6`, 'nat'],
  [`${BRIDGE}trusted_host_interfaces`, ''],
  ['com.docker.network.container_iface_prefix', 'eth'],
  ['com.docker.network.enable_ipv4', true],
]);

function isDefault(key: string, value: string): boolean {
  const defaultValue = DEFAULTS.get(key);
  return (
    defaultValue !== undefined &&
    defaultValue === (typeof defaultValue === 'boolean' ? parseBooleanOption(value) : value)
  );
}

export interface OptionProblem {
  readonly code: 'invalid_argument' | 'unimplemented';
  readonly message: string;
}

const invalidUnless = (isValid: boolean, message: string): OptionProblem | undefined =>
  isValid ? undefined : { code: 'invalid_argument', message };

/**
 * Returns why a new local network cannot have this option. Keys outside `com.docker.` mean nothing to Docker either, and
 * are stored like labels.
 */
export function bridgeOptionProblem(key: string, value: string): OptionProblem | undefined {
  switch (key) {
    case BRIDGE_OPTION.name:
      return invalidUnless(
        /^[a-zA-Z][a-zA-Z0-9_.-]{0,14}$/.test(value),
        `${value} is not a valid interface name; use up to 15 letters, digits, _ . and -`,
      );
    case BRIDGE_OPTION.mtu:
      return invalidUnless(
        /^\d+$/.test(value) && Number(value) >= 68 && Number(value) <= 65_535,
        `mtu ${value} is not a number from 68 to 65535`,
      );
    case 'com.docker.network.enable_ipv4':
    case 'com.docker.network.enable_ipv6':
    case BRIDGE_OPTION.icc:
    case BRIDGE_OPTION.masquerade:
      return invalidUnless(parseBooleanOption(value) !== undefined, `${key}=${value} is not true or false`);
    case BRIDGE_OPTION.hostBinding:
      return invalidUnless(parseIp(value) !== undefined, `${key}=${value} is not an IP address`);
    default:
      return !key.startsWith('com.docker.') || isDefault(key, value)
        ? undefined
        : { code: 'unimplemented', message: `${key}=${value} is not supported; remove the option` };
  }
}

/**
 * Returns why an overlay network cannot have this option: it asks for addressing or isolation that only a bridge provides.
 * The name of the bridge is accepted, because it does not change who can reach a container.
 */
export function overlayOptionProblem(key: string, value: string): string | undefined {
  const isBridgeOption = key.startsWith(BRIDGE) || key.startsWith('com.docker.network.host_ipv');
  if (!isBridgeOption || key === BRIDGE_OPTION.name || isDefault(key, value)) {
    return undefined;
  }
  const remedy =
    key === BRIDGE_OPTION.hostBinding
      ? `remove it and add the address to each published port, as in ${value}:8080:80`
      : 'remove the option';
  return `${key}=${value} is not supported on an overlay network; ${remedy}`;
}
