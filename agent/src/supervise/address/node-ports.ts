import { hostOf, parseListenAddress } from '@skep/kernel';
import { specificAddress } from '@skep/model';
import {
  NODE_PORTS_LABEL,
  formatNodePorts,
  reservedPort,
  type ReservedPort,
} from '@skep/model/reserved-ports';

import {
  imagePortLabel,
  imagePortOf,
  managerPortOf,
  type NodePorts,
  type PortSettings,
} from './cluster-ports.ts';

type Member = Pick<NodePorts, 'listenAddr' | 'advertiseAddr' | 'imagePort'> & {
  readonly dataPathPort: number;
};

interface NodePortSettings extends PortSettings {
  readonly apiAddr: string;
  readonly wireguardPort: number;
}

/** Returns the ports of Skep on a member of a cluster. A worker has those of a manager too, because it can be promoted. */
export function nodePortsOf(member: Member | undefined, settings: NodePortSettings): ReservedPort[] {
  if (member === undefined) {
    return [];
  }
  const api = parseListenAddress(settings.apiAddr);
  return [
    reservedPort('manager', 'tcp', managerPortOf(member), specificAddress(hostOf(member.listenAddr))),
    ...(api.ok ? [reservedPort('api', 'tcp', api.value.port, specificAddress(api.value.host))] : []),
    reservedPort('image', 'tcp', imagePortOf(member, settings), specificAddress(member.advertiseAddr)),
    reservedPort('wireguard', 'udp', settings.wireguardPort),
    reservedPort('dataPath', 'udp', member.dataPathPort),
  ].filter(({ first }) => first !== 0);
}

/** Returns the engine labels that report a member's ports to the managers. */
export function portLabels(member: Member, settings: NodePortSettings): Record<string, string> {
  return {
    ...imagePortLabel(member, settings),
    [NODE_PORTS_LABEL]: formatNodePorts(nodePortsOf(member, settings)),
  };
}
