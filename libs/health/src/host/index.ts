export { keyOf, type Finding } from '../finding.ts';
export { CLUSTER, nodeSubject, serviceSubject } from '../subjects.ts';
export { checkHost, type HostState } from './host.ts';
export { isBehindNat, openPorts, plainNetworkNames, publicAddressesOf } from './open-ports.ts';
