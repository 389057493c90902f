import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';

import { VERSION } from '@skep/kernel';
import { must, waitUntil } from '@skep/lab';
import { GATEWAY_ADDRESS, Servers, chooseAccelerator, outside, type Server } from '@skep/lab/servers';

import { PREVIOUS } from '../compatibility/releases.ts';
import { buildReleasedDeb } from './released-package.ts';

/**
 * Tests the operator lifecycle on three fresh Debian 12 and 13 virtual machines: they install the previous release and
 * upgrade to the current package. It takes about an hour in emulation, so it runs only with SKEP_SERVERS=1. The tests
 * run in order and share state.
 */
const isEnabled = process.env['SKEP_SERVERS'] === '1';
const MINUTE_MS = 60_000;
/** The upgrade has five consecutive steps: the upload, the download by all nodes, and three installations. */
const UPGRADE_STEP_MINUTES = 15;
const UPGRADE_TIMEOUT_MS = 5 * UPGRADE_STEP_MINUTES * MINUTE_MS;
vi.setConfig({ testTimeout: UPGRADE_TIMEOUT_MS + 15 * MINUTE_MS, hookTimeout: 60 * MINUTE_MS });

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const NODE = [process.execPath, '--disable-warning=ExperimentalWarning'];
const CURRENT_DEB = `skep_${VERSION}_amd64.deb`;
/** The higher rate saturates emulated hosts, and leaves too little CPU time for the upgrade. */
const REQUESTS_PER_SECOND = { kvm: 50, tcg: 10 };

let folder = '';
let previousDeb = '';
let servers: Servers;
let [one, two, three]: Server[] = [];
let all: readonly Server[] = [];
let registry = '';
let before: readonly string[] = [];

const log = (line: string): void => void process.stdout.write(`${line}\n`);

/** Lists the files, accounts and kernel state that a package could leave behind. */
const inventory = async (server: Server): Promise<string> =>
  server.must(
    [
      // Other packages keep nftables and its file installed, and ufw creates its lock file at any time.
      'ls -d /etc/* /usr/bin/* /usr/lib/* /var/lib/* /run/* /etc/systemd/system/* | grep -v "nftables\\|ufw.lock"',
      'getent passwd && getent group',
      // After a reboot there are two default routes: one from the initramfs and one from systemd-networkd.
      'ip -o link | cut -d: -f2 && ip rule && ip route | grep -v "dev eth0 $"',
      'find /sys/fs/cgroup -maxdepth 1 -type d && cut -d" " -f2 /proc/mounts | sort',
      'iptables-save | sed "/^#/d; s/ \\[.*//"',
    ].join('; '),
  );

beforeAll(async () => {
  if (!isEnabled) {
    return;
  }
  folder = mkdtempSync(join(tmpdir(), 'skep-servers-'));
  previousDeb = await buildReleasedDeb(PREVIOUS);
  servers = new Servers({ deb: previousDeb, log });
  const options = ['--no-build', '--quick', '--only', 'deb', '--version', VERSION, '--out', folder];
  await must([...NODE, join(ROOT, 'tools/package.mjs'), ...options]);
  await servers.prepare();
  all = await Promise.all([
    servers.add('one', 'bookworm'),
    servers.add('two', 'trixie'),
    servers.add('three', 'bookworm'),
  ]);
  [one, two, three] = all as [Server, Server, Server];
  registry = await servers.startRegistry();
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') {
    // The reporter prints errors only at the end, which can be an hour later.
    task.result.errors?.forEach(({ message }) => log(message));
    await servers.saveLogs();
  }
});

afterAll(async () => {
  if (!isEnabled) {
    return;
  }
  await servers.end();
  rmSync(folder, { recursive: true, force: true });
});

const forEachServer = async (work: (server: Server) => Promise<unknown>): Promise<void> => {
  for (const server of all) {
    await work(server);
  }
};

const ufw = [
  'ufw allow 22/tcp',
  'ufw allow 8377/tcp',
  'ufw allow from 10.77.0.0/24 to any port 2377',
  'ufw allow from 10.77.0.0/24 to any port 4789',
  'ufw --force enable',
].join(' && ');

async function install(server: Server): Promise<void> {
  await server.copy(previousDeb, '/root/skep.deb');
  await server.must('apt install -y ./skep.deb 2>/dev/null');
}

/** Configures a host to use the test registry, which has no TLS. */
const allowRegistry = (server: Server): Promise<string> =>
  server.must(
    `printf 'insecure-registry:\\n  - ${registry}\\n' >>/etc/skep/swarmd.yaml && swarmd --check-config >/dev/null && systemctl restart skep`,
  );

const fetchPage = (server: Server, port = 8080): Promise<string> =>
  must(
    outside(['curl', '--silent', '--fail', '--max-time', '10', `http://${server.address}:${String(port)}/`]),
  );

interface NodeLine {
  readonly status: { readonly state: string };
  readonly description?: { readonly hostname: string; readonly engine: { readonly version: string } };
}

async function nodes(): Promise<readonly string[]> {
  const list = JSON.parse(await one!.must('swarm node ls --format json')) as readonly NodeLine[];
  return list
    .map(({ status, description }) =>
      [description?.hostname, status.state, description?.engine.version].join(' '),
    )
    .toSorted();
}

const readyAt = (version: string, ...names: readonly string[]): string[] =>
  names.map((name) => `${name} ready ${version}`);

test.runIf(isEnabled)('three hosts behind ufw form a swarm, by manual join and over SSH', async () => {
  await forEachServer((server) => server.must(ufw));
  before = await Promise.all(all.map(inventory));
  await Promise.all([one!, two!].map(install));
  await Promise.all([one!, two!].map(allowRegistry));
  await one!.must(`swarm init --advertise-addr ${one!.address}`);
  // Emulated hosts need more time than real ones.
  await one!.must('swarm update --dispatcher-heartbeat 10s');
  const token = await one!.must('swarm join-token --quiet worker');
  await two!.must(`swarm join --token ${token} ${one!.address}:2377`);
  await one!.copy(servers.key, '/root/.ssh/id_ed25519');
  await one!.must(
    `chmod 600 .ssh/id_ed25519 && ssh -o StrictHostKeyChecking=accept-new ${three!.address} true`,
  );
  await one!.must(`swarm node add ssh://root@${three!.address}`);
  expect(await three!.must('systemctl is-active skep.socket skep.service')).toMatch(/^active\s+active\s*$/);
  await allowRegistry(three!);
  expect(await nodes()).toEqual(readyAt(PREVIOUS.version, 'one', 'three', 'two'));
});

test.runIf(isEnabled)('the sample stack responds on every host, and closed ports stay closed', async () => {
  // Each health check starts a process, which takes seconds on an emulated CPU.
  const stack = readFileSync(join(ROOT, 'docker-dev/stacks/sample.yaml'), 'utf8')
    .replace('interval: 5s', 'interval: 30s')
    .replace('timeout: 3s', 'timeout: 30s');
  writeFileSync(join(folder, 'sample.yaml'), stack);
  await one!.copy(join(folder, 'sample.yaml'), '/root/sample.yaml');
  const images = `WEB_IMAGE=${registry}/skep/web:latest SAMPLE_IMAGE=${registry}/skep/sample:latest`;
  await one!.must(`${images} swarm stack deploy -c sample.yaml sample`);
  await forEachServer(async (server) => {
    expect(JSON.parse(await fetchPage(server))).toMatchObject({ client: GATEWAY_ADDRESS });
    await server.must('systemd-run --quiet --unit=closed python3 -m http.server 9000 && sleep 3');
    await expect(fetchPage(server, 9000)).rejects.toThrow(/curl/);
    await server.must('systemctl stop closed');
  });
});

/** Lists container processes with their start times, which an upgrade must not change. */
const containers = async (): Promise<string> => {
  const outputs = await Promise.all(
    all.map((server) => server.must('pgrep -x conmon | xargs -n1 pgrep -P | xargs ps -o lstart=,args= -p')),
  );
  return outputs.join('\n');
};

const isComplete = async (): Promise<boolean> => {
  const { stdout } = await one!.run('swarm service ls');
  return /sample_clock .* 1\/1 /.test(stdout) && /sample_web .* 3\/3 /.test(stdout);
};

test.runIf(isEnabled)(
  'after a simultaneous reboot, the stack recovers and responds on every host',
  async () => {
    await Promise.all(all.map((server) => server.reboot()));
    await waitUntil('the stack is running', isComplete, { timeoutMs: 10 * MINUTE_MS, everyMs: 2_000 });
    await forEachServer(async (server) => {
      await waitUntil(
        `${server.name} responds`,
        () =>
          fetchPage(server).then(
            () => true,
            () => false,
          ),
        {
          timeoutMs: 2 * MINUTE_MS,
          everyMs: 1_000,
        },
      );
    });
  },
);

const MIGRATION_POLL = { timeout: 10 * MINUTE_MS, interval: 5_000 };

async function eventActions(): Promise<string[]> {
  const lines = await one!.must('swarm events --limit 500 --format json');
  return lines
    .trim()
    .split('\n')
    .map((line) => (JSON.parse(line) as { readonly action: string }).action);
}

test.runIf(isEnabled)('upgrades the previous release with apt without losing a request', async () => {
  await one!.copy(join(folder, CURRENT_DEB), `/root/${CURRENT_DEB}`);
  // An emulated swarmd restarts in up to two minutes. The leader allows one minute, or three heartbeats.
  await one!.must('swarm update --dispatcher-heartbeat 60s');
  const running = await containers();
  const addresses = all.map(({ address }) => address).join();
  const client = fileURLToPath(new URL('steady-client.ts', import.meta.url));
  const rate = REQUESTS_PER_SECOND[await chooseAccelerator()];
  const [program = '', ...args] = outside([...NODE, client, addresses, String(rate)]);
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const closed = once(child, 'close');
  try {
    await one!.must(
      `swarm upgrade --timeout ${String(UPGRADE_STEP_MINUTES)}m ${CURRENT_DEB}`,
      UPGRADE_TIMEOUT_MS,
    );
    // The load continues until the state is migrated.
    await expect.poll(eventActions, MIGRATION_POLL).toContain('cluster.migrated');
  } finally {
    child.stdin.end();
    await closed;
    log(output);
  }
  const { sent, succeeded, failed } = JSON.parse(output) as Record<string, unknown>;
  expect({ succeeded, failed }).toEqual({ succeeded: sent, failed: {} });
  expect(await containers()).toBe(running);
  expect(await nodes()).toEqual(readyAt(VERSION, 'one', 'three', 'two'));
});

test.runIf(isEnabled)('removes the third host and its systemd units over SSH', async () => {
  await one!.must(`swarm node rm --uninstall --purge three ssh://root@${three!.address}`);
  expect(await nodes()).toEqual(readyAt(VERSION, 'one', 'two'));
  expect((await three!.run("systemctl list-unit-files 'skep*'")).stdout).toContain('0 unit files');
});

test.runIf(isEnabled)('a purge leaves nothing behind on any host', async () => {
  await Promise.all([one!, two!].map((server) => server.must('apt-get purge -y skep 2>&1')));
  // nftables was installed as a dependency, so check the tables before it is removed.
  const tables = await Promise.all(all.map((server) => server.must('nft list tables')));
  expect.soft(tables.join('\n')).not.toContain('skep');
  await Promise.all(all.map((server) => server.must('apt-get autoremove --purge -y 2>&1')));
  expect(await Promise.all(all.map(inventory))).toEqual(before);
});
