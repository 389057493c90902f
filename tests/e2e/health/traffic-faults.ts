import type { Fault } from './fault.ts';

const SERVE = 'httpd -f -h /etc';

const plainDomain = (host: string): string =>
  `--label skep.domain=${host} --label skep.domain.certificate=none`;

export const TRAFFIC_FAULTS: readonly Fault[] = [
  {
    title: 'a canary gets no requests',
    check: 'canaries',
    controllers: ['CanaryController'],
    code: 'service.canaryUnproven',
    subject: 'unvisited',
    inject: async (cluster) => {
      const policy = '--update-strategy canary --update-step-duration 5s';
      await cluster.service('unvisited', `${plainDomain('unvisited.example.com')} ${policy}`, SERVE);
      await cluster.swarm('service update --detach --env-add REVISION=2 unvisited');
      return () => cluster.swarm('service promote unvisited');
    },
  },
  {
    title: 'a service without a domain cannot sleep',
    check: 'sleep',
    controllers: ['SleepController'],
    code: 'service.sleep.noDomain',
    subject: 'awake',
    inject: async (cluster) => {
      // Outside a stack, the deploy rejects the label.
      await cluster.service('awake', '--sleep 1h --label com.docker.stack.namespace=idle', SERVE);
      return () => cluster.swarm('service update --label-rm skep.sleep awake');
    },
  },
];
