import { expect, test } from 'vitest';

import { dockerSwarmState } from './docker-engine.ts';

const GOSSIP = '  12: 00000000:1F0A 00000000:0000 07';

test.each([
  ['eth0', GOSSIP, 'absent'],
  ['docker0', '', 'absent'],
  ['docker0', GOSSIP, 'running'],
  ['docker_gwbridge', '', 'stopped'],
])('with the device %s and the UDP sockets "%s", Docker Swarm is %s', (device, udp, state) => {
  const files: Record<string, string> = { dev: `  ${device}: 0 0`, udp };
  expect(dockerSwarmState((name) => files[name] ?? '')).toBe(state);
});
