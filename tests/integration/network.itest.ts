import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, test } from 'vitest';

import { must, run } from '@skep/lab';
import { findDebianClient } from '@skep/lab/clients';

import { LabFixture } from './lab-fixture.ts';

/** Tests overlay networks, service discovery, virtual IPs and the routing mesh across three real hosts. */
const fixture = new LabFixture({ hosts: 3, managers: 1, readsHistory: false });
const docker = (...args: string[]) => fixture.dockerOk('h1', ...args);

/** Returns the ID of a service's container on a host. */
async function containerOf(host: string, service: string): Promise<string> {
  return (
    (
      await fixture.dockerOk(
        host,
        'ps',
        '--quiet',
        '--filter',
        `label=com.docker.swarm.service.name=${service}`,
      )
    ).split('\n')[0] ?? ''
  );
}

const SERVE_HOSTNAME =
  'mkdir -p /www/cgi-bin; printf "#!/bin/sh\\necho; echo $(hostname) \\$REMOTE_ADDR\\n" > /www/cgi-bin/who; chmod +x /www/cgi-bin/who; exec httpd -f -p 80 -h /www';

describe('overlay and mesh', () => {
  test('starts a global server and a global client service', async () => {
    await docker('network', 'create', '-d', 'overlay', 'front');
    await docker(
      `service create --stop-grace-period 1s --update-monitor 2s --quiet --detach=false --name who --mode global
        --network front --publish 8080:80 --hostname {{.Node.Hostname}}`,
      fixture.image,
      'sh',
      '-c',
      SERVE_HOSTNAME,
    );
    await docker(
      `service create --stop-grace-period 1s --update-monitor 2s --quiet --detach=false --name caller --mode global
        --network name=front,driver-opt=com.docker.network.endpoint.sysctls=net.ipv4.conf.IFNAME.arp_ignore=2`,
      fixture.image,
      'sleep',
      '10000',
    );
    await fixture.waitReplicas('h1', 'who', '3/3');
    await fixture.waitReplicas('h1', 'caller', '3/3');
  });

  test.each(['h1', 'h2', 'h3'])('from %s the service name load-balances across all hosts', async (host) => {
    const caller = await containerOf(host, 'caller');
    const script = 'for i in $(seq 30); do timeout 5 wget -qO- http://who/cgi-bin/who || exit; done';
    const pages = await fixture.dockerOk(host, 'exec', caller, 'sh', '-c', script);
    const responders = new Set(pages.split('\n').map((page) => page.split(' ')[0]));
    expect([...responders].sort()).toEqual(['h1', 'h2', 'h3']);
  });

  test('tasks get the endpoint options of their service', async () => {
    const caller = await containerOf('h1', 'caller');
    expect((await docker(`exec ${caller} cat /proc/sys/net/ipv4/conf/eth0/arp_ignore`)).trim()).toBe('2');
  });

  test('inspect --verbose lists the tasks of all hosts', async () => {
    const [{ Services }] = JSON.parse(await docker('network inspect --verbose front'));
    expect(Services.who).toMatchObject({
      VIP: expect.stringMatching(/^10\./),
      Ports: ['Target: 80, Publish: 8080'],
    });
    const tasks = Services.who.Tasks as { Info: Record<string, string> }[];
    expect(new Set(tasks.map(({ Info }) => Info['Host IP']))).toEqual(
      new Set(['10.88.0.1', '10.88.0.2', '10.88.0.3']),
    );
  });

  test('prune on a manager removes unused overlay networks', async () => {
    await docker('network create -d overlay unused');
    expect(await docker('network prune -f --filter label=other')).not.toContain('unused');
    const pruned = (await docker('network prune -f')).split('\n');
    expect(pruned.filter((name) => ['unused', 'front', 'ingress'].includes(name))).toEqual(['unused']);
  });

  test('the service name resolves to one address, and tasks.<name> to one per task', async () => {
    const caller = await containerOf('h2', 'caller');
    const lookUp = async (name: string) => [
      ...new Set(
        (await fixture.dockerOk('h2', 'exec', caller, 'nslookup', name)).match(
          /Address[^:]*: (10\.\d+\.\d+\.\d+)/g,
        ),
      ),
    ];
    expect(await lookUp('who')).toHaveLength(1);
    expect(await lookUp('tasks.who')).toHaveLength(3);
  });

  test.each(['10.88.0.1', '10.88.0.2', '10.88.0.3'])(
    'the published port responds on %s and preserves the client address',
    async (address) => {
      for (let i = 0; i < 5; i += 1) {
        const page = await fixture.client(
          'timeout',
          '5',
          'busybox',
          'wget',
          '-qO-',
          `http://${address}:8080/cgi-bin/who`,
        );
        expect(page.stdout.trim(), page.stderr).toMatch(/^h[123] \[::ffff:10\.88\.0\.200\]$/);
      }
    },
  );

  test('the mesh prefers local tasks unless a label selects even balancing', async () => {
    const respondingHosts = async () => {
      const responders = new Set<string>();
      for (let i = 0; i < 30; i += 1) {
        const url = 'http://10.88.0.2:8080/cgi-bin/who';
        const page = await fixture.client('timeout', '5', 'busybox', 'wget', '-qO-', url);
        responders.add(page.stdout.split(' ')[0] ?? '');
      }
      return [...responders].sort();
    };
    expect(await respondingHosts()).toEqual(['h2']);
    await docker('service', 'update', '--quiet', '--label-add', 'skep.mesh.8080=even', 'who');
    await expect.poll(respondingHosts, { timeout: 20_000 }).toEqual(['h1', 'h2', 'h3']);
    const rejected = await fixture.docker('h1', 'service update --label-add skep.mesh.8081=even who');
    expect(rejected.stderr).toContain(
      'label skep.mesh.8081: the service does not publish port 8081 through the routing mesh',
    );
  });

  test('rejects a subnet that overlaps the host network', async () => {
    const rejected = await fixture.docker('h1', 'network create -d overlay --subnet 10.88.0.0/24 own');
    expect(rejected.exitCode).toBe(1);
    expect(rejected.stderr).toContain('subnet 10.88.0.0/24 overlaps');
    expect(rejected.stderr).toContain('choose another subnet');
  });

  test('the mesh responds on a host that runs no task of the service', async () => {
    await docker(
      `service create --stop-grace-period 1s --update-monitor 2s --quiet --detach=false --name single --publish 8081:80
        --constraint node.hostname==h3 --hostname {{.Node.Hostname}}`,
      fixture.image,
      'sh',
      '-c',
      SERVE_HOSTNAME,
    );
    for (const address of ['10.88.0.1', '10.88.0.2', '10.88.0.3']) {
      const page = await fixture.client(
        'timeout',
        '5',
        'busybox',
        'wget',
        '-qO-',
        `http://${address}:8081/cgi-bin/who`,
      );
      expect(page.stdout.trim(), page.stderr).toBe('h3 [::ffff:10.88.0.200]');
    }
    const local = fixture.lab
      .host('h1')
      .enter(['timeout', '5', 'busybox', 'wget', '-qO-', 'http://127.0.0.1:8081/cgi-bin/who']);
    expect((await run(local)).stdout).toMatch(/^h3 /);
  });

  test('tasks find their peers by host name and themselves by service name before they are healthy', async () => {
    await docker(
      `service create --stop-signal KILL --quiet --detach --name zk --network front --replicas 2 --replicas-max-per-node 1
        --hostname zk{{.Task.Slot}} --health-interval 1s --health-retries 60 --health-cmd`,
      'for name in zk1 zk2 zk; do timeout 2 wget -qO- http://$name/cgi-bin/who || exit 1; done',
      fixture.image,
      'sh',
      '-c',
      SERVE_HOSTNAME,
    );
    await fixture.waitReplicas('h1', 'zk', '2/2');
    await docker('service rm zk');
  });

  test('a published port that a host process holds is reported with its node', async () => {
    const onHost = (script: string): Promise<string> =>
      must(fixture.lab.host('h1').enter(['sh', '-c', script]));
    const pid = await onHost(
      `${process.execPath} -e 'net.createServer().listen(9377)' </dev/null >/dev/null 2>&1 & echo $!`,
    );
    await expect.poll(() => onHost('ss -Hlnt'), { timeout: 20_000 }).toContain(':9377');
    const warning = 'h1 cannot serve published port 9377/tcp';
    const created = await fixture.swarm(
      'h1',
      'service',
      'create',
      '--name',
      'clash',
      '--replicas',
      '0',
      '--publish',
      '9377:80',
      fixture.image,
    );
    expect(created.stderr).toContain(`warning: service clash: ${warning}`);
    expect(created.exitCode).toBe(0);
    for (const args of [['why', 'clash'], ['why', 'h1'], ['doctor']]) {
      expect((await fixture.swarm('h1', ...args)).stdout).toContain(warning);
    }
    await docker('service rm clash');
    await expect
      .poll(async () => (await fixture.swarm('h1', 'why', 'h1')).stdout, { timeout: 20_000 })
      .not.toContain(warning);
    await onHost(`kill ${pid}`);
  });

  test('rejects a bridge option on an overlay network', async () => {
    const option = 'com.docker.network.bridge.enable_icc=false';
    const rejected = await fixture.docker('h1', `network create -d overlay -o ${option} closed`);
    expect(rejected.stderr).toContain(`${option} is not supported on an overlay network`);
  });

  test('networks are isolated from each other', async () => {
    await docker('network', 'create', '-d', 'overlay', 'island');
    await docker(
      `service create --stop-grace-period 1s --update-monitor 2s --quiet --detach=false --name lonely --network island
        --constraint node.hostname==h1`,
      fixture.image,
      'sleep',
      '10000',
    );
    const lonely = await containerOf('h1', 'lonely');
    const byName = await fixture.docker(
      'h1',
      'exec',
      lonely,
      'timeout',
      '2',
      'wget',
      '-qO-',
      'http://who/cgi-bin/who',
    );
    expect(byName.exitCode).not.toBe(0);
    const address = await fixture.dockerOk(
      'h1',
      'inspect',
      await containerOf('h1', 'who'),
      '--format',
      '{{.NetworkSettings.Networks.front.IPAddress}}',
    );
    expect(address).toMatch(/^10\./);
    const byAddress = await fixture.docker(
      'h1',
      'exec',
      lonely,
      'timeout',
      '2',
      'wget',
      '-qO-',
      `http://${address}/cgi-bin/who`,
    );
    expect(byAddress.exitCode).not.toBe(0);
  });
});

describe('static addresses in a Compose file', () => {
  const compose = (image: string): string => `
services:
  db:
    image: ${image}
    command: [sh, -c, ${JSON.stringify(SERVE_HOSTNAME.replaceAll('$', '$$$$'))}]
    hostname: "{{.Node.Hostname}}"
    stop_grace_period: 1s
    ports: ["127.0.0.1:5432:80", "10.88.0.2:5433:80"]
    networks: {inner: {ipv4_address: 10.20.0.53}}
  asker:
    image: ${image}
    command: [sleep, "10000"]
    stop_grace_period: 1s
    deploy: {placement: {constraints: [node.hostname == h3]}}
    networks: [inner]
networks:
  inner: {ipam: {config: [{subnet: 10.20.0.0/24}]}}
`;
  const fetchFrom = (host: string, address: string) =>
    run(
      fixture.lab
        .host(host)
        .enter(['timeout', '3', 'busybox', 'wget', '-qO-', `http://${address}/cgi-bin/who`]),
    );

  test('publishes a port only on its host IP and assigns a service its static IP', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'skep-addresses-'));
    const file = join(folder, 'compose.yaml');
    writeFileSync(file, compose(fixture.image));
    const deployed = await fixture.swarm('h1', 'stack', 'deploy', '-c', file, 'own');
    rmSync(folder, { recursive: true });
    expect(deployed.exitCode, deployed.stderr).toBe(0);
    expect(deployed.stderr).not.toContain('publishes the port in host mode');
    await fixture.waitReplicas('h1', 'own_db', '1/1');
    await fixture.waitReplicas('h1', 'own_asker', '1/1');

    // The second host IP is the address of h2, so the task runs there.
    expect((await fetchFrom('h2', '127.0.0.1:5432')).stdout).toMatch(/^h2 /);
    expect((await fetchFrom('h1', '10.88.0.2:5433')).stdout).toMatch(/^h2 /);
    expect((await fetchFrom('h1', '10.88.0.2:5432')).exitCode).not.toBe(0);
    expect((await fetchFrom('h1', '127.0.0.1:5432')).exitCode).not.toBe(0);
    expect((await fetchFrom('h2', '127.0.0.1:5433')).exitCode).not.toBe(0);

    const client = await containerOf('h3', 'own_asker');
    const page = await fixture.dockerOk(
      'h3',
      ...['exec', client, 'timeout', '5', 'wget', '-qO-', 'http://10.20.0.53/cgi-bin/who'],
    );
    expect(page).toMatch(/^h2 /);
  });
});

describe('standalone containers', () => {
  const serve = (word: string): string[] => [
    fixture.image,
    ...['sh', '-c', `mkdir /www; echo ${word} > /www/index.html; exec httpd -f -p 80 -h /www`],
  ];
  const page = async (host: string, container: string, name: string) => {
    const exec = ['exec', container, 'timeout', '5', 'wget', '-qO-', `http://${name}/`];
    return (await fixture.docker(host, ...exec)).stdout.trim();
  };
  const addressOf = (host: string, container: string) =>
    fixture.dockerOk(host, 'inspect', container, '-f', '{{.NetworkSettings.Networks.open.IPAddress}}');

  test('join an attachable network that is new to their host, and resolve by name', async () => {
    await docker('network create -d overlay --attachable --subnet 10.77.0.0/24 open');
    await docker(
      ...'service create --stop-grace-period 1s --update-monitor 2s --quiet --name api --network open'.split(
        ' ',
      ),
      ...['--constraint', 'node.hostname==h2', ...serve('api')],
    );
    await fixture.waitReplicas('h1', 'api', '1/1');
    const run = (host: string, name: string, ...options: string[]) =>
      fixture.dockerOk(host, 'run', '-d', '--name', name, '--network', 'open', ...options, ...serve(name));
    await run('h3', 'box', '--network-alias', 'crate');
    await run('h1', 'peer', '--ip', '10.77.0.99');
    const task = await containerOf('h2', 'api');
    expect(await page('h3', 'box', 'api')).toBe('api');
    await expect.poll(() => page('h2', task, 'box')).toBe('box');
    await expect.poll(() => page('h2', task, 'crate')).toBe('box');
    await expect.poll(() => page('h1', 'peer', 'crate')).toBe('box');
    await expect.poll(() => page('h3', 'box', 'peer')).toBe('peer');
    expect(await addressOf('h1', 'peer')).toBe('10.77.0.99');
    const inspected = await fixture.dockerOk(
      'h3',
      'network inspect open -f {{range.Containers}}{{.Name}}{{end}}',
    );
    expect(inspected).toContain('box');
  });

  const compose = findDebianClient('compose');
  test.skipIf(compose === undefined)('join as a Compose project with an external network', async () => {
    await docker('network create -d overlay --attachable shared');
    const folder = mkdtempSync(join(tmpdir(), 'skep-project-'));
    const [image, ...command] = serve('shop');
    const service = { image, command, networks: { shared: { aliases: ['shop'] } } };
    const file = { services: { web: service }, networks: { shared: { external: true } } };
    writeFileSync(join(folder, 'compose.yaml'), JSON.stringify(file));
    const project = (...args: string[]) =>
      run([compose ?? '', '--project-directory', folder, '-p', 'shop', ...args], {
        env: { ...process.env, DOCKER_HOST: `unix://${fixture.lab.host('h3').paths.dockerSocket}` },
        timeoutMs: 60_000,
      });
    const up = await project('up', '-d');
    expect(up.exitCode, up.stderr).toBe(0);
    const fetchShop = async () =>
      (
        await docker(
          'run --rm --network shared',
          fixture.image,
          ...'timeout 5 wget -qO- http://shop/'.split(' '),
        )
      ).trim();
    expect(await fetchShop()).toBe('shop');
    expect((await project('down', '-t', '0')).exitCode).toBe(0);
    rmSync(folder, { recursive: true });
    const removed = async () => (await fixture.docker('h1', 'network rm shared')).stderr;
    await expect.poll(removed, { timeout: 10_000 }).toBe('');
  });

  test('cannot use a non-attachable network or an address in use', async () => {
    await docker('network create -d overlay shut');
    const rejected = async (...options: string[]) =>
      (await fixture.docker('h3', 'run', '--rm', ...options, fixture.image, 'true')).stderr;
    expect(await rejected('--network', 'shut')).toContain(
      'Could not attach to network shut: rpc error: code = PermissionDenied desc = network shut not manually attachable',
    );
    expect(await rejected('--network', 'open', '--ip', '10.77.0.99')).toContain(
      'is in use by container peer',
    );
  });

  test('keep their address across a restart, even without a manager, and release it on removal', async () => {
    const before = await addressOf('h3', 'box');
    await fixture.dockerOk('h3', 'run', '-d', '--name', 'later', fixture.image, 'sleep', '1000');
    await fixture.lab.host('h3').killAgent();
    await fixture.lab.start('h3');
    await expect.poll(() => page('h1', 'peer', 'box')).toBe('box');
    await fixture.lab.switch.partition(['h1'], ['h2', 'h3']);
    await fixture.dockerOk('h3', 'restart', '-t', '0', 'box');
    expect(await addressOf('h3', 'box')).toBe(before);
    expect(await page('h3', 'box', 'api')).toBe('api');
    const rejected = await fixture.docker('h3', 'network connect open later');
    expect(rejected.stderr).toContain('Could not attach to network open: no manager is reachable');
    await fixture.lab.switch.heal();
    const connect = async () => (await fixture.docker('h3', 'network connect open later')).stderr;
    await expect.poll(connect, { timeout: 30_000 }).toBe('');
    expect(await page('h3', 'later', 'peer')).toBe('peer');
    await fixture.dockerOk('h3', 'network disconnect open later');

    const removal = async () => (await fixture.docker('h1', 'network rm open')).stderr;
    await docker('service rm api');
    await expect.poll(removal, { timeout: 30_000 }).toMatch(/in use by containers: box on h3, peer on h1;/);
    await fixture.dockerOk('h3', 'rm -f box');
    await docker('network disconnect open peer');
    await expect.poll(removal, { timeout: 30_000 }).toBe('');
  });
});

/** These come last, because they change the addresses of the hosts. */
describe('underlay failures', () => {
  const POLL = { timeout: 90_000, interval: 500 };
  const shell = (host: string, script: string) => must(fixture.lab.host(host).enter(['sh', '-c', script]));
  const doctor = async () => (await fixture.swarm('h1', 'doctor')).stdout;
  const HEALTHY = 'ok   data path: small and full-size probes pass between 3 nodes';

  test('doctor names a one-way block and a small MTU, with both nodes', async () => {
    await expect.poll(doctor, POLL).toContain(HEALTHY);
    await shell(
      'h3',
      `nft 'add table ip underlay; add chain ip underlay in { type filter hook input priority 0; };
        add rule ip underlay in ip saddr 10.88.0.1 udp dport 4789 drop;
        add rule ip underlay in ip saddr 10.88.0.2 udp dport 4789 ip length > 1400 drop'`,
    );
    try {
      await expect
        .poll(doctor, POLL)
        .toContain('packets of 1500 bytes are lost, packets of 1400 bytes arrive');
      const text = await doctor();
      expect(text).toContain(
        'h3 (10.88.0.3) receives no overlay traffic from h1 (10.88.0.1) on UDP port 4789',
      );
      expect(text).toContain('h3 (10.88.0.3) receives only small overlay packets from h2 (10.88.0.2)');
      expect(text).toContain('BAD  data path: h3 ');
      expect(await fixture.swarmOk('h1', 'why', 'h1')).toContain('receives no overlay traffic from h1');
    } finally {
      await shell('h3', 'nft delete table ip underlay');
    }
    await expect.poll(doctor, POLL).toContain(HEALTHY);
  }, 180_000);

  test('a worker and the only manager rejoin after their addresses change', async () => {
    await docker('node update --label-add rack=7 h3');
    await docker('network create -d overlay moving');
    await docker(
      `service create --quiet --detach --stop-signal KILL --name moving --mode global --network moving
        --hostname {{.Node.Hostname}}`,
      ...[fixture.image, 'sh', '-c', SERVE_HOSTNAME],
    );
    const move = (host: string, from: string, to: string) =>
      shell(host, `ip address del ${from}/24 dev eth0 && ip address add ${to}/24 dev eth0`);
    const reachedFromH2 = async () => {
      const script = 'for i in $(seq 12); do timeout 1 wget -qO- http://moving/cgi-bin/who || exit; done';
      const { stdout } = await fixture.docker(
        'h2',
        'exec',
        await containerOf('h2', 'moving'),
        'sh',
        '-c',
        script,
      );
      return [...new Set(stdout.match(/^h\d/gm))].sort();
    };
    const format = '{{.Status.State}}/{{.Status.Addr}}/{{.Spec.Labels.rack}}';
    const inspect = async () =>
      (await fixture.docker('h1', 'node', 'inspect', '-f', format, 'h3')).stdout.trim();
    await fixture.waitReplicas('h1', 'moving', '3/3');

    // h3 moves while swarmd is not running, as at boot. h1 moves while it runs.
    await fixture.lab.host('h3').killAgent();
    await move('h3', '10.88.0.3', '10.88.0.33');
    await fixture.lab.start('h3');
    await expect.poll(inspect, POLL).toBe('ready/10.88.0.33/7');
    await move('h1', '10.88.0.1', '10.88.0.11');
    await expect.poll(() => fixture.swarmOk('h1', 'join-token', 'worker'), POLL).toContain('10.88.0.11:2377');
    await expect.poll(reachedFromH2, POLL).toEqual(['h1', 'h2', 'h3']);
    await expect.poll(doctor, POLL).toContain(HEALTHY);
    expect(await shell('h3', 'ss -Hltn')).toContain('10.88.0.33:7946');
    const certificate = join(fixture.lab.host('h1').paths.dataRoot, 'node', 'node.crt');
    await expect
      .poll(() => new X509Certificate(readFileSync(certificate)).subjectAltName, POLL)
      .toContain('10.88.0.11');
  }, 180_000);
});
