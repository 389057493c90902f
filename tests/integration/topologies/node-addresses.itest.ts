import { describe, expect, test, vi } from 'vitest';

import { must, run } from '@skep/lab';

import { LabFixture } from '../lab-fixture.ts';
import { WAIT } from './scenario.ts';

const PUBLIC = '203.0.113.1';
const CURL = 'curl -sSf --max-time 3 --noproxy *'.split(' ');

function cluster(topology: 'nat' | 'sites' | 'two-nics') {
  const fixture = new LabFixture({ topology, hosts: 2, managers: 1, isBare: true, readsHistory: false });
  const swarm = (...args: string[]) => fixture.swarmOk('h1', ...args);
  const on = (host: string, argv: string[]) => fixture.lab.host(host).enter(argv);
  return {
    fixture,
    swarm,
    on,
    join: async (role: string, args: string) =>
      fixture.swarm('h2', `join --token ${await swarm(`join-token --quiet ${role}`)} ${args}`),
    /** Runs a web server on `h2`, which is published on port 8080 and has the domain app.test. */
    deploy: async () => {
      await swarm(
        'service create --detach --init --name web --constraint node.hostname==h2 --publish 8080:80 --domain app.test',
        ...[fixture.image, 'sh', '-c', 'echo hello >/tmp/index.html; exec httpd -f -p 80 -h /tmp'],
      );
      await fixture.waitReplicas('h1', 'web', '1/1');
    },
    expectHello: (argv: string[]) => expect.poll(() => must(argv), WAIT).toBe('hello\n'),
  };
}

describe.each([true, false])(
  'a manager with its public address and a worker of the same VPC, encrypted: %s',
  (isEncrypted) => {
    const { fixture, swarm, on, join, deploy, expectHello } = cluster('nat');

    test('init explains the address, and its join command works without a flag', async () => {
      const output = await swarm(
        `init --advertise-addr ${PUBLIC}${isEncrypted ? '' : ' --encrypt-networks=false'}`,
      );
      expect(output).toContain('assumes that NAT');
      expect(output.includes('encrypted with WireGuard')).toBe(isEncrypted);
      expect(output.match(/\d+\/(tcp|udp)/g)).toEqual([
        '2377/tcp',
        '8377/tcp',
        '7946/tcp',
        isEncrypted ? '7947/udp' : '4789/udp',
      ]);
      expect(await join('worker', `${PUBLIC}:2377`)).toMatchObject({ exitCode: 0, stderr: '' });
      expect(await fixture.swarmOk('h2', 'info')).toContain('10.0.2.10');
    });

    test('the mesh and the domain serve clients and both hosts', async () => {
      await deploy();
      await expectHello(fixture.lab.client([...CURL, `http://${PUBLIC}:8080`]));
      await expectHello(
        fixture.lab.client([...CURL, '-k', '--connect-to', `::${PUBLIC}:`, 'https://app.test']),
      );
      for (const host of ['h1', 'h2']) {
        for (const address of [PUBLIC, '10.0.1.10', '127.0.0.1']) {
          await expectHello(on(host, [...CURL, `http://${address}:8080`]));
        }
      }
    });

    test('doctor lists the open ports, and reports plain text', async () => {
      const { stdout } = await fixture.swarm('h1', 'doctor');
      expect(stdout).toMatch(/faces the internet on h1[^]*443\/tcp \(proxy\), 8080\/tcp \(web\)/);
      expect(stdout.includes('in plain text: ingress')).toBe(!isEncrypted);
    });
  },
);

describe('two sites behind NAT, whose hosts have the same private address', () => {
  const { fixture, swarm, on, join, deploy, expectHello } = cluster('sites');

  test('init rejects a translated listen address', async () => {
    const { stderr } = await fixture.swarm('h1', `init --advertise-addr ${PUBLIC} --listen-addr ${PUBLIC}`);
    expect(stderr).toContain('--listen-addr: no interface of this host has the address');
  });

  test("a join fails if the manager's advertised address is not reachable", async () => {
    await swarm('init --advertise-addr 10.0.1.10');
    expect((await join('worker', `${PUBLIC}:2377`)).stderr).toMatch(
      /advertises 10.0.1.10:2377.*--advertise-addr/,
    );
    expect(await swarm('node ls --quiet')).not.toContain('\n');
    await swarm('leave --force');
  });

  test('a join rejects an unreachable address, and finds the right one without a flag', async () => {
    await swarm(`init --advertise-addr ${PUBLIC}`);
    const { stderr } = await join('manager', `--advertise-addr 10.0.1.10 ${PUBLIC}:2377`);
    expect(stderr).toContain('use --advertise-addr 198.51.100.2');
    expect(await join('manager', `${PUBLIC}:2377`)).toMatchObject({ exitCode: 0, stderr: '' });
    await deploy();
    await expectHello(on('h1', [...CURL, 'http://10.0.1.10:8080']));
  });

  test('both managers renew their certificates, which name the public address', async () => {
    await swarm('ca --rotate --quiet');
    const caPem = await swarm('ca');
    for (const address of [PUBLIC, '198.51.100.2']) {
      const verify = `openssl s_client -verify_return_error -CAfile /dev/stdin -verify_ip ${address} -connect ${address}:8377`;
      await vi.waitFor(
        () => must(fixture.lab.client(['sh', '-c', `cat | ${verify}`]), { input: caPem }),
        WAIT,
      );
    }
  });
});

describe('hosts with a public and a private interface', () => {
  const { fixture, swarm, on, join, deploy, expectHello } = cluster('two-nics');
  /** Sends an empty VXLAN header, and returns whether it passes the input rules of `h1`. */
  const arrives = async (send: (script: string) => Promise<unknown>, address: string): Promise<boolean> => {
    const rules =
      'table ip seen; delete table ip seen; table ip seen { chain in { type filter hook input priority 10; udp dport 4789 udp length 16 counter; }; }';
    await must(on('h1', ['nft', rules]));
    await send(`head -c 8 /dev/zero | socat -u - UDP4:${address}:4789`);
    return !(await must(on('h1', ['nft', 'list table ip seen']))).includes('packets 0');
  };
  const client = (script: string) => must(fixture.lab.client(['sh', '-c', script]));
  const node = (script: string) => must(on('h2', ['sh', '-c', script]));
  const container = async (script: string) => {
    const pid = await fixture.dockerOk(
      'h2',
      'inspect --format {{.State.Pid}}',
      await fixture.dockerOk('h2', 'ps --quiet'),
    );
    return run(on('h2', ['nsenter', '--net', '--target', pid, 'sh', '-c', script]));
  };

  test('a join selects the interface that leads to the manager', async () => {
    expect(await swarm('init --advertise-addr 10.0.0.2')).toContain(`face the internet on ${PUBLIC}`);
    expect((await join('worker', '--data-path-addr 10.56.0.9 10.0.0.2:2377')).stderr).toContain(
      'overlay network ingress',
    );
    expect(await join('worker', '10.0.0.2:2377')).toMatchObject({ exitCode: 0, stderr: '' });
    expect(await fixture.swarmOk('h2', 'info')).toContain('10.0.0.3');
  });

  test("a host reaches its own task through another host's public address", async () => {
    await deploy();
    await expectHello(on('h2', [...CURL, `http://${PUBLIC}:8080`]));
  });

  test('VXLAN packets are accepted only from a node, and only at the data path address', async () => {
    const results = async () => [
      await arrives(node, '10.0.0.2'),
      await arrives(node, PUBLIC),
      await arrives(client, PUBLIC),
      await arrives(container, '10.0.0.2'),
    ];
    expect(await results()).toEqual([true, false, false, false]);
    await swarm('update --strict-node-addresses false');
    await expect.poll(results, WAIT).toEqual([true, true, true, true]);
  });
});

describe('a node with a public address that joins a cluster with plain networks', () => {
  const { fixture, swarm, on, join, deploy, expectHello } = cluster('two-nics');

  test('exchanges only WireGuard packets, and doctor finds no fault in its data path', async () => {
    await swarm('init --advertise-addr 10.0.0.2');
    const rules =
      'table ip seen { chain in { type filter hook prerouting priority -400; udp dport 4789 counter; }; }';
    const address = /203\.0\.113\.\d+|198\.51\.100\.\d+/.exec(
      await must(on('h2', ['ip', '-4', 'address'])),
    )?.[0];
    expect(await join('worker', `--data-path-addr ${address} 10.0.0.2:2377`)).toMatchObject({
      exitCode: 0,
      stderr: '',
    });
    await deploy();
    await Promise.all(['h1', 'h2'].map((host) => must(on(host, ['nft', rules]))));
    await expectHello(fixture.lab.client([...CURL, `http://${PUBLIC}:8080`]));
    await expectHello(
      fixture.lab.client([...CURL, '-k', '--connect-to', `::${PUBLIC}:`, 'https://app.test']),
    );
    await expect
      .poll(async () => (await swarm('node inspect h1 h2')).match(/"isDataPathProbed": true/g), WAIT)
      .toHaveLength(2);
    expect(await swarm('node inspect h1 h2')).not.toMatch(/dataPathBlocked|dataPathMtu/);
    expect((await fixture.swarm('h1', 'doctor')).stdout).not.toContain('plain text');
    for (const host of ['h1', 'h2']) {
      expect(await must(on(host, ['nft', 'list table ip seen']))).toContain('packets 0');
    }
  });
});
