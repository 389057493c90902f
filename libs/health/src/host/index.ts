export type { Finding } from '../finding.ts';
export { checkHost, type HostState } from './host.ts';
export { isBehindNat, openPorts, plainNetworkNames, publicAddressesOf } from './open-ports.ts';
