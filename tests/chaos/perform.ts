import { setTimeout as delay } from 'node:timers/promises';

import { mustCall, waitUntil } from '@skep/lab';

import { runningContainers } from '../integration/cluster-view.ts';
import type { LabFixture } from '../integration/lab-fixture.ts';
import { MANAGERS, type Kind, type Step } from './plan.ts';
import type { Shop } from './shop.ts';

/** Replaces the roles in a step with host names. */
export async function resolveHosts(step: Step, fixture: LabFixture, shop: Shop): Promise<Step> {
  const roles: Readonly<Record<string, string>> = {
    leader: await fixture.leader('h1'),
    database: (await shop.container('shop_db')).host,
  };
  return { ...step, hosts: step.hosts.map((name) => roles[name] ?? name) };
}

/** Runs an operation, or injects a fault and ends it again. */
export async function perform(step: Step, fixture: LabFixture, shop: Shop): Promise<void> {
  const { lab } = fixture;
  const { hosts, seconds = 0, service = '', replicas } = step;
  const [host = ''] = hosts;
  const swarm = (command: string): Promise<string> => fixture.swarmOk('h1', command);
  const hold = async (inject: () => unknown, end: () => unknown): Promise<void> => {
    await inject();
    await delay(seconds * 1000);
    await end();
  };
  const others = lab.hosts.map(({ paths }) => paths.name).filter((name) => !hosts.includes(name));
  const partition = (isControlOnly: boolean): Promise<void> =>
    hold(
      () => lab.switch.partition(hosts, others, { isControlOnly }),
      () => lab.switch.heal(),
    );
  const actions: Readonly<Record<Kind, () => Promise<unknown>>> = {
    release: () => shop.release(),
    'broken-release': () => swarm('service update --detach --env-add BROKEN=1 shop_web'),
    scale: () => swarm(`service scale --detach shop_web=${String(replicas)}`),
    drain: async () => {
      await swarm(`node drain --yes --move-volumes --replace ${host}`);
      const isEmpty = async (): Promise<boolean> => (await runningContainers([lab.host(host)])).length === 0;
      await waitUntil(`${host} runs no container`, isEmpty, { timeoutMs: 120_000, everyMs: 500 });
      await swarm(`node activate ${host}`);
    },
    'transfer-leadership': () =>
      mustCall(lab.host(host).paths.apiSocket, {
        method: 'POST',
        path: '/api/v1/cluster/raft/transfer',
        body: { node: MANAGERS[(MANAGERS.indexOf(host) + 1) % MANAGERS.length] },
      }),
    partition: () => partition(false),
    'cut-control': () => partition(true),
    pause: () =>
      hold(
        () => lab.host(host).pause(),
        () => lab.host(host).resume(),
      ),
    crash: () =>
      hold(
        () => lab.crash(host),
        () => lab.start(host),
      ),
    'kill-agent': () =>
      hold(
        () => lab.host(host).killAgent(),
        () => lab.start(host),
      ),
    'kill-manager': () => lab.host(host).killManager(),
    'kill-container': async () => {
      const container = await shop.container(service);
      await fixture.dockerOk(container.host, 'kill', container.id);
    },
  };
  await actions[step.kind]();
}
