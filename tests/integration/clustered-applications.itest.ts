import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

import { fetchEtcd } from '@skep/lab/clients';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { LabFixture } from './lab-fixture.ts';
import { readCodeBlocks } from './manual-examples.ts';

/** Deploys the Compose file of the manual. Only its image is replaced, by one with Debian's etcd. */
const fixture = new LabFixture({ hosts: 3, managers: 3, isReusable: true });
vi.setConfig({ testTimeout: 180_000, hookTimeout: 180_000 });

const HOSTS = ['h1', 'h2', 'h3'];
const IMAGE = 'etcd:debian';
const WAIT = { timeout: 60_000, interval: 250 };
const [EXAMPLE] = readCodeBlocks('docs/services/clustered-applications.md');
const { folder } = fixture;

beforeAll(async () => {
  const context = join(folder, 'image');
  const copy = (source: string, target: string): void => {
    mkdirSync(dirname(join(context, 'root', target)), { recursive: true });
    copyFileSync(source, join(context, 'root', target));
  };
  for (const program of fetchEtcd()) {
    copy(program, `/bin/${basename(program)}`);
    for (const [library] of execFileSync('ldd', [program], { encoding: 'utf8' }).matchAll(/\/\S+/g)) {
      copy(library, library);
    }
  }
  writeFileSync(join(context, 'Dockerfile'), `FROM ${fixture.image}\nCOPY root /\n`);
  await fixture.swarmOk('h1', `build --tag ${IMAGE}`, context);
});

afterAll(async () => {
  // They use the stack's network, which prevents the removal of the stack.
  await fixture.swarm('h1', 'service rm writer sick');
});

function deploy(edit: (text: string) => string = (text) => text): Promise<string> {
  const path = join(folder, 'compose.yaml');
  writeFileSync(path, edit((EXAMPLE?.text ?? '').replace(/image: .*/, `image: ${IMAGE}`)));
  return fixture.swarmOk('h1', `stack deploy --compose-file ${path} kv`);
}

/** Runs a script in the host's container of a service. */
async function inside(host: string, service: string, script: string): Promise<string> {
  const id = await fixture.dockerOk(host, `ps --quiet --filter name=${service}.`);
  return fixture.dockerOk(host, 'exec', id, 'sh', '-ec', script);
}

const MEMBERS = '1.etcd:2379,2.etcd:2379,3.kv_etcd:2379';
const runningTasks = async (): Promise<string[]> =>
  (await fixture.dockerOk('h1', 'service ps --quiet --filter desired-state=running kv_etcd')).split('\n');

test('three etcd members form a cluster by themselves', async () => {
  await deploy();
  await fixture.waitReplicas('h1', 'kv_etcd', '3/3');
  for (const host of HOSTS) {
    await inside(host, 'kv_etcd', `etcdctl --endpoints ${MEMBERS} endpoint health`);
  }
  const reverse = 'for n in 1 2 3; do nslookup $(nslookup -type=a $n.etcd | sed -n "s/^Address: //p"); done';
  const names = (await inside('h2', 'kv_etcd', reverse)).match(/(?<=name = )\S+/g);
  expect(names).toEqual(['1.etcd', '2.etcd', '3.etcd']);
});

test('the cluster keeps its members and every acknowledged write through a rolling update', async () => {
  const members = await inside('h1', 'kv_etcd', 'etcdctl put before kept >/dev/null; etcdctl member list');
  const tasks = await runningTasks();
  const writes =
    'n=0; until [ -f /stop ]; do n=$((n+1)); etcdctl --command-timeout 2s put key$n x && echo key$n >>/acked; sleep 0.5; done; touch /stopped; exec sleep 1000';
  await fixture.swarmOk(
    'h1',
    'service create --quiet --name writer --mode global --constraint node.hostname==h1 --network kv_default --stop-signal SIGKILL --update-monitor 1ms --env ETCDCTL_ENDPOINTS=etcd:2379',
    ...[IMAGE, 'sh', '-c', writes],
  );
  await deploy((text) => text.replace('environment:', 'environment:\n      ETCD_SNAPSHOT_COUNT: 5000'));
  await fixture.waitReplicas('h1', 'kv_etcd', '3/3');
  expect((await runningTasks()).filter((id) => tasks.includes(id))).toEqual([]);

  const stop = 'touch /stop; until [ -f /stopped ]; do sleep 0.1; done; cat /acked';
  const acknowledged = (await inside('h1', 'writer', stop)).split('\n');
  expect(acknowledged.length).toBeGreaterThan(3);
  for (const host of HOSTS) {
    const keys = await inside(host, 'kv_etcd', 'etcdctl get --prefix --keys-only ""');
    expect(keys.split('\n')).toEqual(expect.arrayContaining(['before', ...acknowledged]));
  }
  expect(await inside('h3', 'kv_etcd', 'etcdctl member list')).toBe(members);
  // The writer is a global service, so its name has the node in place of a slot.
  await inside('h3', 'kv_etcd', 'ping -c 1 h1.writer');
  await inside('h1', 'kv_etcd', 'ping -c 1 h1.writer');
});

test('peer discovery resolves an unhealthy task, but sends it no traffic', async () => {
  await fixture.swarmOk(
    'h1',
    'service create --detach --name sick --network kv_default --constraint node.hostname==h2 --stop-signal SIGKILL --health-cmd false --health-start-period 1h',
    ...[fixture.image, 'sh', '-c', 'mkdir /site; echo up >/site/index.html; exec httpd -f -h /site'],
  );
  const get = (name: string): Promise<string> =>
    inside('h1', 'writer', `timeout 2 wget -qO- http://${name}/ 2>/dev/null || echo failed`);
  await vi.waitFor(
    async () => expect(await inside('h2', 'sick', 'wget -qO- http://1.sick/')).toBe('up'),
    WAIT,
  );
  expect([await get('1.sick'), await get('tasks.sick')]).toEqual(['failed', 'failed']);
  await fixture.swarmOk('h1', 'service update --detach --peer-discovery sick');
  await vi.waitFor(async () => expect(await get('1.sick')).toBe('up'), WAIT);
  expect([await get('tasks.sick'), await get('sick')]).toEqual(['up', 'failed']);
});
