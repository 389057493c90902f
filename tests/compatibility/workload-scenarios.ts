import { expect, vi } from 'vitest';

import { GIT_URL } from './client-lab.ts';
import type { Scenario } from './contract-scenario.ts';
import { EVENTUALLY } from './sample-cluster.ts';

const [ONE, TWO] = [btoa('one'), btoa('two')];
const labels = { team: 'shop' };

/** Services, tasks, stacks and their resources. The service `web` has one running task that has logged `hello`. */
export const WORKLOAD_SCENARIOS: readonly Scenario[] = [
  {
    title: 'services',
    async run({ call, has, name, lab }) {
      const params = { service: name };
      const task = { container: { image: lab.fixture.image } };
      const spec = { name, task, mode: { type: 'replicated', replicas: 0 } } as const;
      await call('createService', { body: spec });
      await call('putService', { params, body: { ...spec, labels } });
      await call('patchService', { params, body: { labels: { tier: 'front' } } });
      expect((await call('rollbackService', { params })).item.spec.labels).toEqual(labels);
      await call('createPlan', { body: { kind: 'scale', service: name, replicas: 2 } });
      await call('scaleService', { params, body: { replicas: 0 } });
      await call('restartService', { params });
      await call('listServiceRevisions', { params });
      expect((await call('getService', { params })).spec.name).toBe(name);
      expect((await call('listServices')).items.map((item) => item.spec.name)).toContain(name);
      if (has('exportService')) {
        const { source } = await call('exportService', { params });
        expect((await call('planService', { params, body: { source } })).blockers).toEqual([]);
        await call('pullService', { params });
      }
      await call('removeService', { params });
    },
  },
  {
    title: 'a service whose task cannot be scheduled',
    async run({ call, has, name, lab }) {
      const params = { service: name };
      const placement = { constraints: ['node.labels.zone==none'] };
      const task = { container: { image: lab.fixture.image }, placement };
      await call('createService', { body: { name, task, mode: { type: 'replicated', replicas: 1 } } });
      await vi.waitFor(async () => {
        const { items } = await call('listTasks', { query: { service: name } });
        expect(items).toMatchObject([{ status: { state: 'pending' } }]);
      }, EVENTUALLY);
      await call('restartService', { params });
      await vi.waitFor(async () => {
        expect((await call('getService', { params })).updateStatus?.state).toBe('updating');
      }, EVENTUALLY);
      if (has('pauseRollout')) {
        await call('explainService', { params });
        expect((await call('pauseRollout', { params })).item.updateStatus?.state).toBe('paused');
        await call('resumeRollout', { params });
      }
      await call('removeService', { params });
    },
  },
  {
    title: 'tasks and logs',
    async run({ call, has }) {
      const { items } = await call('listTasks', { query: { service: 'web', state: 'running' } });
      const params = { task: items[0]?.id ?? '' };
      expect((await call('getTask', { params })).status.state).toBe('running');
      expect((await call('getLogs', { query: { service: 'web' } })).lines).toMatchObject([{ text: 'hello' }]);
      if (has('explainTask')) {
        await call('explainTask', { params });
        await call('getTaskProbes', { params });
      }
    },
  },
  {
    title: 'networks',
    async run({ call, has, name }) {
      const params = { network: name };
      await call('createNetwork', { body: { name, driver: 'overlay' } });
      expect((await call('getNetwork', { params })).spec.name).toBe(name);
      await call('listNetworks');
      if (has('listNetworkContainers')) {
        await call('listNetworkContainers', { params });
      }
      await call('removeNetwork', { params });
    },
  },
  {
    title: 'secrets',
    async run({ call, has, name }) {
      const params = { secret: name };
      await call('createSecret', { body: { name, data: ONE } });
      await call('patchSecret', { params, body: { labels } });
      expect((await call('getSecret', { params })).spec.labels).toEqual(labels);
      await call('listSecrets');
      if (has('rotateSecret')) {
        await call('rotateSecret', { params, body: { data: TWO } });
        expect(await call('compareSecret', { params, body: { data: TWO } })).toEqual({ isEqual: true });
      }
      await call('removeSecret', { params });
    },
  },
  {
    title: 'configs',
    async run({ call, has, name }) {
      const params = { config: name };
      await call('createConfig', { body: { name, data: ONE } });
      await call('patchConfig', { params, body: { labels } });
      expect((await call('getConfig', { params })).data).toBe(ONE);
      await call('listConfigs');
      if (has('rotateConfig')) {
        await call('rotateConfig', { params, body: { data: TWO } });
      }
      await call('removeConfig', { params });
    },
  },
  {
    title: 'stacks',
    async run({ call, has, name, lab }) {
      const params = { stack: name };
      const body = { source: lab.composeText };
      expect((await call('planStack', { params, body })).blockers).toEqual([]);
      await call('deployStack', { params, body });
      expect((await call('getStack', { params })).services).toBe(1);
      expect(await call('getStackSource', { params })).toMatchObject(body);
      await call('listStacks');
      await call('listStackRevisions', { params });
      if (has('exportStack')) {
        await call('exportStack', { params });
        expect(await call('getStackGit', { params })).toEqual({ git: null });
      }
      if (has('stopStack')) {
        await call('stopStack', { params });
        await call('startStack', { params });
      }
      if (has('unquarantineStack')) {
        await call('unquarantineStack', { params });
      }
      await call('removeStack', { params });
    },
  },
  {
    title: 'stacks from git',
    lowestRole: 'deployer',
    requires: 'deployStackGit',
    async run({ call, has, name }) {
      const params = { stack: name };
      const body = { address: GIT_URL };
      await call('planStackGit', { params, body });
      await call('deployStackGit', { params, body });
      await call('updateStackGit', { params, body: { webhook: true } });
      await call('lookAtStackGit', { params });
      if (has('syncStackGit')) {
        await call('syncStackGit', { params, body: {} });
      }
      expect((await call('getStackGit', { params })).git).toMatchObject(body);
      await call('removeStackGit', { params });
      await call('removeStack', { params });
    },
  },
  {
    title: 'usage',
    requires: 'listNodeUsage',
    async run({ call }) {
      expect((await call('listNodeUsage')).items).toHaveLength(2);
      await call('listServiceUsage');
      await call('listTaskUsage');
      await call('getUsageHistory', { query: { service: 'web' } });
      await call('listUsageTrends', { query: { of: 'nodes' } });
    },
  },
  {
    title: 'lists of containers, images and volumes',
    requires: 'listContainers',
    async run({ call, role, name, lab }) {
      expect((await call('listContainers')).items).not.toEqual([]);
      expect((await call('listImages')).items).not.toEqual([]);
      await lab.fixture.dockerOk('h1', 'volume', 'create', name);
      await call('listVolumes');
      const plan = await call('planPrune', { query: { kind: 'volume', named: true } });
      const items = plan.items.filter((item) => item.name === name);
      const pruned = call('pruneHosts', {
        body: { items: items.map(({ kind, nodeId, id }) => ({ kind, nodeId, id })) },
      });
      // Every role may call it, but each item needs the permission to remove it.
      await (role === 'admin' ? pruned : expect(pruned).rejects.toMatchObject({ code: 'permission_denied' }));
    },
  },
  {
    title: 'containers, images and volumes',
    lowestRole: 'admin',
    requires: 'startContainer',
    async run({ call, name, lab: { fixture } }) {
      await fixture.dockerOk(
        'h1',
        `create --name ${name} --network none -v ${name}:/data`,
        fixture.image,
        'sleep',
        '999',
      );
      const query = { node: 'h1' };
      const container = { params: { container: name }, query };
      await call('startContainer', container);
      await call('restartContainer', { ...container, body: { timeoutSeconds: 0 } });
      await call('getContainerLogs', container);
      await call('stopContainer', { ...container, body: { timeoutSeconds: 0 } });
      await call('removeContainer', container);

      const volume = { params: { volume: name }, query };
      const file = { ...volume, query: { ...query, path: '/file' } };
      const headers = { 'content-type': 'application/octet-stream' };
      await call('uploadVolumeFile', { ...file, headers, body: [1] });
      expect(await call('downloadVolumeFile', file)).toEqual([1]);
      expect((await call('listVolumeFiles', volume)).items).toMatchObject([{ name: 'file' }]);
      await call('downloadVolume', volume);
      await call('removeVolume', { ...volume, query: { ...query, force: true } });

      await vi.waitFor(async () => {
        const { nodes } = await call('pullImage', { body: { image: fixture.image, nodes: ['h2'] } });
        expect(nodes).toMatchObject([{ isDone: true }]);
      }, EVENTUALLY);
      const { nodes } = await call('removeImage', {
        params: { image: fixture.image },
        query: { node: 'h2' },
      });
      expect(nodes.map(({ error }) => error)).toEqual([undefined]);
    },
  },
];
