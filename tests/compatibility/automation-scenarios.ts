import { expect, vi } from 'vitest';

import type { Scenario } from './contract-scenario.ts';
import { EVENTUALLY } from './sample-cluster.ts';

/** Features that start, stop or move tasks. */
export const AUTOMATION_SCENARIOS: readonly Scenario[] = [
  {
    title: 'redeploy webhooks and autoscaling',
    requires: 'getAutoscaler',
    async run({ call, name, lab }) {
      const params = { service: name };
      const labels = { 'skep.autoscale.min': '1', 'skep.autoscale.max': '2', 'skep.autoscale.cpu': '0.5' };
      await call('createService', { body: { name, labels, ...lab.pendingSpec } });
      await call('createServiceWebhook', { params });
      const { webhook } = await call('rotateServiceWebhook', { params });
      expect((await call('getServiceWebhook', { params })).path).toBe(webhook.path);
      await call('removeServiceWebhook', { params });
      expect((await call('getAutoscaler', { params })).max).toBe(2);
      expect((await call('listAutoscalers')).items).toMatchObject([{ name }]);
      await call('removeService', { params });
    },
  },
  {
    title: 'scheduled jobs',
    requires: 'getSchedule',
    async run({ call, name, lab: { fixture } }) {
      const params = { service: name };
      const create = `service create --detach --name ${name} --mode replicated-job --label skep.schedule=@yearly`;
      await fixture.dockerOk('h1', create, fixture.image, 'echo', 'done');
      expect((await call('suspendSchedule', { params })).item.suspended).toBeDefined();
      await call('resumeSchedule', { params });
      await call('runSchedule', { params });
      expect((await call('getSchedule', { params })).runs).not.toEqual([]);
      await vi.waitFor(async () => {
        expect((await call('listEndedTasks', { query: params })).items).not.toEqual([]);
      }, EVENTUALLY);
      await call('removeService', { params });
    },
  },
  {
    title: 'rebalancing',
    requires: 'startRebalance',
    async run({ call, name, lab }) {
      await lab.startOnManager(name, '--replicas 2');
      await call('patchRebalanceSettings', { body: { maxPerHour: 10 } });
      const body = { services: [name] };
      expect((await call('planRebalance', { body })).moves).toHaveLength(1);
      await lab.withFrozenWorker(async () => {
        await call('startRebalance', { body });
        await call('cancelRebalance');
      });
      expect((await call('getRebalance')).run?.state).toBe('cancelled');
      await call('removeService', { params: { service: name } });
    },
  },
];
