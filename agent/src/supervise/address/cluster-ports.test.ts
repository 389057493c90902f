import { describe, expect, test } from 'vitest';

import {
  assertDataPathPortIsFree,
  chooseDataPathPort,
  imagePortLabel,
  imagePortOf,
  withManagerPortOf,
  withNodePorts,
  type PortHost,
  type PortSettings,
} from './cluster-ports.ts';

const ADDRESSES = { advertiseAddr: '10.0.0.1', listenAddr: '0.0.0.0:2377' };
const DEFAULTS: PortSettings = { imagePort: 7946, explicitPorts: { manager: false, image: false } };
const withImagePort = (imagePort: number): PortSettings => ({
  imagePort,
  explicitPorts: { manager: false, image: true },
});

const hostWith = (dockerSwarm: PortHost['dockerSwarm'], ...bound: string[]): PortHost => ({
  dockerSwarm,
  isBound: (protocol, port) => bound.includes(`${String(port)}/${protocol}`),
});

describe('default ports', () => {
  test.each([
    ['a host without conflicts', hostWith('absent'), '0.0.0.0:2377', undefined, 4789],
    [
      'a Docker worker without an overlay network',
      hostWith('running', '7946/tcp'),
      '0.0.0.0:12377',
      17_946,
      14_789,
    ],
    ['a Docker node whose daemon is stopped', hostWith('stopped'), '0.0.0.0:12377', 17_946, 14_789],
    [
      'a host with another VXLAN',
      hostWith('absent', '4789/udp', '14789/udp'),
      '0.0.0.0:2377',
      undefined,
      14_790,
    ],
  ])('on %s', (_title, host, listenAddr, imagePort, dataPathPort) => {
    expect(withNodePorts(ADDRESSES, {}, DEFAULTS, host)).toEqual({ ...ADDRESSES, listenAddr, imagePort });
    expect(chooseDataPathPort(undefined, host)).toBe(dataPathPort);
  });

  test('apply to a listen address without a port', () => {
    const addresses = { ...ADDRESSES, listenAddr: '[fd00::1]:2377' };
    const chosen = withNodePorts(addresses, { listenAddr: 'fd00::1' }, DEFAULTS, hostWith('running'));
    expect(chosen.listenAddr).toBe('[fd00::1]:12377');
  });

  test('have a limited number of alternatives', () => {
    expect(() => chooseDataPathPort(undefined, { dockerSwarm: 'absent', isBound: () => true })).toThrow(
      'udp ports 4789 and 14789 to 14888 are in use',
    );
  });
});

describe('explicit ports', () => {
  const docker = hostWith('running', '2377/tcp', '7946/tcp', '5000/udp');

  test('are kept if they are free', () => {
    const request = { listenAddr: '0.0.0.0:2377' };
    expect(withNodePorts(ADDRESSES, request, withImagePort(0), hostWith('running'))).toEqual(ADDRESSES);
    expect(chooseDataPathPort(4789, hostWith('stopped'))).toBe(4789);
  });

  test('are rejected if they are in use', () => {
    const configured = { ...DEFAULTS, explicitPorts: { manager: true, image: false } };
    expect(() => withNodePorts(ADDRESSES, {}, configured, docker)).toThrow(
      'listen-addr: port 2377/tcp is in use',
    );
    expect(() => withNodePorts(ADDRESSES, ADDRESSES, DEFAULTS, docker)).toThrow('listen-addr: port 2377/tcp');
    expect(() => withNodePorts(ADDRESSES, {}, withImagePort(7946), docker)).toThrow(
      'image-port: port 7946/tcp',
    );
    expect(() => chooseDataPathPort(4789, docker)).toThrow('port 4789/udp is used by Docker Swarm');
    expect(() => chooseDataPathPort(5000, docker)).toThrow('port 5000/udp is in use');
    expect(() => assertDataPathPortIsFree(4789, docker, 'join')).toThrow('cannot join');
  });
});

test('a manager keeps its port when a recovery changes its address', () => {
  const member = { advertiseAddr: '10.0.0.9', listenAddr: '0.0.0.0:12377' };
  expect(withManagerPortOf(member, ADDRESSES, {}, DEFAULTS)).toEqual({
    ...member,
    advertiseAddr: '10.0.0.1',
  });
  expect(withManagerPortOf(member, ADDRESSES, ADDRESSES, DEFAULTS)).toEqual(ADDRESSES);
});

test('a stored image port is reported to the managers, unless the setting overrides it', () => {
  const member = { imagePort: 17_946 };
  expect(imagePortLabel(member, DEFAULTS)).toEqual({ 'skep.image-port': '17946' });
  expect(imagePortLabel({}, DEFAULTS)).toEqual({});
  expect([imagePortOf(member, withImagePort(9000)), imagePortLabel(member, withImagePort(9000))]).toEqual([
    9000,
    {},
  ]);
});
