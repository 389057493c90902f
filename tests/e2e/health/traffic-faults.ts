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
    title: 'an anonymous volume keeps a service awake',
    check: 'sleep',
    controllers: ['SleepController'],
    code: 'service.sleep.anonymousVolume',
    subject: 'awake',
    inject: async (cluster) => {
      const flags = `${plainDomain('awake.example.com')} --sleep 1h --mount type=volume,target=/cache`;
      await cluster.service('awake', flags, SERVE);
      return () => cluster.swarm('service update --label-add skep.disposable=true awake');
    },
  },
];
