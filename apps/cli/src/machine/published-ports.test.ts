import { describe, expect, test } from 'vitest';

import { planForwards, portProblem, publishedPorts } from './published-ports.ts';

const port = (number: number, isLocal = false, protocol: 'tcp' | 'udp' = 'tcp') => ({
  protocol,
  port: number,
  isLocal,
});

describe('published ports', () => {
  test('combine the ports of services and containers without duplicates', () => {
    const services = [
      { Endpoint: { Ports: [{ Protocol: 'tcp', PublishedPort: 8080, PublishMode: 'ingress' }] } },
      { Endpoint: { Ports: [{ Protocol: 'tcp', PublishedPort: 9000, PublishMode: 'host' }] } },
      { Endpoint: {} },
      { Endpoint: { Ports: null } },
    ];
    const containers = [
      {
        Ports: [
          { IP: '0.0.0.0', PublicPort: 53, Type: 'udp' },
          { IP: '::', PublicPort: 53, Type: 'udp' },
        ],
      },
      { Ports: [{ IP: '127.0.0.1', PublicPort: 5432, Type: 'tcp' }, { Type: 'tcp' }] },
      { Ports: null },
    ];
    expect(publishedPorts(services, containers)).toEqual([
      port(53, false, 'udp'),
      port(5432, true),
      port(8080),
    ]);
  });

  test.each([
    ['running', [port(80), port(443)]],
    ['failed', [port(80), port(443)]],
    ['idle', []],
    ['excluded', []],
  ])('include the ports of the ingress proxy only while it has domains (%s)', (state, expected) => {
    const proxy = { settings: { httpPort: 80, httpsPort: 443 }, nodes: [{ state }] };
    expect(publishedPorts([], [], proxy)).toEqual(expected);
  });

  test('are diffed into additions and removals, and a failed port is retried', () => {
    const taken = { ...port(80), problem: 'taken' };
    expect(planForwards([port(1), port(2), taken], [port(2), port(3), port(80)])).toEqual({
      add: [port(3), port(80)],
      remove: [port(1)],
    });
    expect(planForwards([port(1, true)], [port(1)])).toEqual({ add: [port(1)], remove: [port(1, true)] });
  });

  test('that cannot be bound are reported with a remedy', () => {
    expect(portProblem(80, 'EACCES', 'linux')).toContain('ip_unprivileged_port_start=80');
    expect(portProblem(80, 'EACCES', 'darwin')).toContain('--listen 0.0.0.0');
    expect(portProblem(8080, 'EADDRINUSE', 'linux')).toContain('publish another port');
  });
});
