import { GitServer } from '@skep/controlplane/testing';
import { REGISTRY, pushSample, run } from '@skep/lab';

import { listenInLab, startAcme } from '../../integration/lab-servers.ts';
import type { Cluster } from './cluster.ts';
import type { Fault } from './fault.ts';

const SERVE = 'httpd -f -h /etc';
const FILL_MEMORY = 'head -c 12000000 /dev/zero >/dev/shm/data; sleep 9999';

const plainDomain = (host: string): string =>
  `--label skep.domain=${host} --label skep.domain.certificate=none`;

/** Requests a page five times a second, until the test ends. */
function sendRequests(cluster: Cluster, host: string, path: string): void {
  const url = `http://${cluster.lab.host('h1').paths.address}${path}`;
  const timer = setInterval(
    () => void run(['curl', '--noproxy', '*', '-sm2', '-H', `Host: ${host}`, url]),
    200,
  );
  cluster.defer(() => clearInterval(timer));
}

function composeOf(web: object, more: object = {}): string {
  const deploy = { update_config: { monitor: '3s' } };
  return JSON.stringify({
    ...more,
    services: { web: { command: 'sleep 9999', stop_signal: 'KILL', deploy, ...web } },
  });
}

export const APPLICATION_FAULTS: readonly Fault[] = [
  {
    title: 'no node can run a service',
    check: 'services',
    controllers: ['ControlLoops'],
    code: 'service.unplaced',
    subject: 'trainer',
    wait: { command: 'service scale --timeout 5s trainer=1', exitCode: 9 },
    inject: async (cluster) => {
      await cluster.service('trainer', '--detach --constraint node.labels.gpu==yes');
      return () => cluster.swarm('node update --label-add gpu=yes h4');
    },
  },
  {
    title: 'a network policy denies a connection',
    check: 'network policies',
    code: 'policy.deniedTo',
    subject: 'exporter',
    needsSamples: true,
    inject: async (cluster) => {
      const connect = `while sleep 1; do nc -w 1 ${cluster.lab.switch.clientAddress} 9; done`;
      await cluster.service('exporter', '--label skep.network.allow-to=none', connect);
      return () => cluster.swarm('service update --detach --label-rm skep.network.allow-to exporter');
    },
  },
  {
    title: 'a scheduled job fails',
    check: 'services',
    code: 'service.runFailed',
    subject: 'report',
    inject: async (cluster) => {
      const job = '--mode replicated-job --restart-condition none --label skep.schedule=manual';
      await cluster.service('report', `--detach --env CODE=3 ${job}`, 'exit $CODE');
      await cluster.trySwarm('schedule run report');
      return async () => {
        await cluster.swarm('service update --detach --env-add CODE=0 report');
        await cluster.swarm('schedule run report');
      };
    },
  },
  {
    title: 'a migration fails',
    check: 'services',
    controllers: ['OneOffController'],
    code: 'service.preStartFailed',
    subject: 'crm_web',
    wait: { command: 'service scale --timeout 20s crm_web=2', exitCode: 6 },
    inject: async (cluster) => {
      const deploy = (command: string) =>
        `stack deploy -c ${cluster.file('crm.yaml', composeOf({ image: cluster.image, pre_start: [{ command }] }))} crm`;
      cluster.defer(() => cluster.swarm('stack rm crm'));
      await cluster.trySwarm(deploy('false'));
      return () => cluster.swarm(deploy('true'));
    },
  },
  {
    title: 'a task is close to its memory limit',
    check: 'usage',
    code: 'usage.serviceMemory',
    subject: 'cache',
    isDelayed: true,
    inject: async (cluster) => {
      await cluster.swarm('update --alert-service-memory 30');
      await cluster.service('cache', '--limit-memory 32m', FILL_MEMORY);
      return () => cluster.swarm('exec cache rm /dev/shm/data');
    },
  },
  {
    title: 'an autoscaler is at its maximum',
    check: 'autoscaling',
    controllers: ['AutoscaleController'],
    code: 'autoscale.atMaximum',
    subject: 'queue',
    needsSamples: true,
    inject: async (cluster) => {
      await cluster.service('queue', '--replicas 2', FILL_MEMORY);
      const windows = '--up-window 10s --down-window 10s';
      await cluster.swarm(`service autoscale set --min 2 --max 2 --memory 4m ${windows} queue`);
      return () => cluster.swarm('service autoscale set --memory 64m queue');
    },
  },
  {
    title: 'a project is over its quota',
    check: 'quotas',
    code: 'quota.exceeded',
    subject: 'limited--web',
    inject: async (cluster) => {
      await cluster.swarm('project create limited');
      cluster.defer(() => cluster.trySwarm('project rm limited'));
      await cluster.service('limited--web', '--replicas 2');
      await cluster.swarm('project quota set --tasks 1 limited');
      return () => cluster.swarm('project quota rm limited');
    },
  },
  {
    title: 'a watched tag does not exist',
    check: 'images',
    controllers: ['ImageWatchController'],
    code: 'service.watchFailing',
    subject: 'watched',
    inject: async (cluster) => {
      const image = `${REGISTRY}/skep/sample:late`;
      // The registry confirms a project's access to a repository with a tag that exists.
      await cluster.service('confirming', '--detach --replicas 0');
      cluster.defer(() => cluster.swarm('service rm watched'));
      await cluster.swarm(
        `service create --detach --name watched --replicas 0 --label skep.image.watch=1m ${image}`,
      );
      return () => pushSample(cluster.lab.paths, 'sample', [image]);
    },
  },
  {
    title: 'a secret cannot be read from Vault',
    check: 'Vault',
    controllers: ['VaultSyncController'],
    code: 'service.vaultFailing',
    subject: 'vaulted',
    inject: async (cluster) => {
      cluster.defer(() => cluster.swarm('secret rm followed'));
      await cluster.swarm('secret create --label skep.vault=secret/shop#key followed /etc/hostname');
      await cluster.service('vaulted', '--secret followed');
      return () => cluster.swarm('service update --secret-rm followed vaulted');
    },
  },
  {
    title: 'a pushed commit does not build',
    check: 'stacks',
    controllers: ['GitSyncController'],
    code: 'stack.syncFailed',
    subject: 'blog',
    inject: async (cluster) => {
      const git = new GitServer();
      await git.start(await listenInLab(cluster.lab, cluster.lab.switch.clientAddress));
      cluster.defer(() => git.stop());
      const push = (command: string) =>
        git.commit(
          { 'compose.yaml': composeOf({ build: '.' }), Dockerfile: `FROM ${cluster.image}\nRUN ${command}` },
          command,
          'blog',
        );
      push('true');
      await cluster.swarm(`stack deploy --git ${git.address('blog')} blog`);
      cluster.defer(() => cluster.swarm('stack rm blog'));
      push('false');
      await cluster.trySwarm('stack git --sync blog');
      return () => {
        push('echo fixed');
        return cluster.swarm('stack git --sync blog');
      };
    },
  },
  {
    title: 'the Git server of a stack with previews is unreachable',
    check: 'previews',
    controllers: ['PreviewController'],
    code: 'preview.serverFailing',
    subject: 'wiki',
    inject: async (cluster) => {
      const git = new GitServer();
      await git.start(await listenInLab(cluster.lab, cluster.lab.switch.clientAddress));
      cluster.defer(() => git.stop());
      git.commit({ 'compose.yaml': composeOf({ image: cluster.image }) }, 'Start', 'wiki');
      await cluster.swarm(`stack deploy --git ${git.address('wiki')} wiki`);
      cluster.defer(() => cluster.swarm('stack rm wiki'));
      git.login = 'ann:changed';
      await cluster.swarm('preview enable --domain preview.test --no-pull-requests --branch next wiki');
      return () => {
        git.login = undefined;
        return cluster.swarm('preview sync wiki');
      };
    },
  },
  {
    title: 'a release fails, and its stack is rolled back',
    check: 'stacks',
    controllers: ['DeploymentController', 'ReleaseController'],
    code: 'stack.rolledBack',
    subject: 'shop',
    event: 'deployment.undone',
    inject: async (cluster) => {
      const atomic = { 'x-skep': { failure_action: 'rollback' } };
      const deploy = (command: string) =>
        `stack deploy -c ${cluster.file('shop.yaml', composeOf({ image: cluster.image, command }, atomic))} shop`;
      await cluster.swarm(deploy('sleep 9999'));
      cluster.defer(() => cluster.swarm('stack rm shop'));
      await cluster.trySwarm(deploy('false'));
      return () => cluster.swarm(deploy('sleep 8888'));
    },
  },
  {
    title: 'a domain without traffic has the wrong port',
    check: 'domains',
    code: 'domain.refused',
    subject: 'quiet.example.com',
    inject: async (cluster) => {
      await cluster.service('quiet', plainDomain('quiet.example.com'), SERVE);
      const labels = '--label-add skep.domain.port=81 --label-add skep.port-readiness=false';
      await cluster.swarm(`service update --detach ${labels} quiet`);
      return () => cluster.swarm('service update --label-add skep.domain.port=80 quiet');
    },
  },
  {
    title: 'a domain returns only 503',
    check: 'domains',
    code: 'domain.failing',
    subject: 'api.example.com',
    inject: async (cluster) => {
      const page = String.raw`printf '#!/bin/sh\nprintf "Status: 503 Down\\r\\n\\r\\n"' >/etc/cgi-bin/app`;
      await cluster.service(
        'api',
        plainDomain('api.example.com'),
        `mkdir /etc/cgi-bin; ${page}; chmod +x /etc/cgi-bin/app; ${SERVE}`,
      );
      sendRequests(cluster, 'api.example.com', '/cgi-bin/app');
      return () => cluster.swarm('exec api sed -i s/503/200/ /etc/cgi-bin/app');
    },
  },
  {
    title: 'a domain has no DNS record',
    check: 'certificates',
    controllers: ['CertificateController'],
    code: 'certificate.missing',
    subject: 'www.example.com',
    isDelayed: true,
    inject: async (cluster) => {
      let acme = await startAcme(cluster.lab, {});
      cluster.defer(() => acme.stop());
      await cluster.service('www', '--detach --label skep.domain=www.example.com', SERVE);
      return async () => {
        await acme.stop();
        acme = await startAcme(cluster.lab, { 'www.example.com': [cluster.lab.host('h1').paths.address] });
      };
    },
  },
  {
    title: 'a task cannot move to another node',
    check: 'rebalance',
    controllers: ['RebalanceController'],
    code: 'rebalance.failed',
    subject: 'picky',
    inject: async (cluster) => {
      await cluster.swarm('node update --label-add picky=yes h4');
      const flags = '--replicas 4 --constraint node.labels.picky==yes --env NODE={{.Node.Hostname}}';
      await cluster.service('picky', flags, '[ $NODE = h4 ] && sleep 9999');
      await cluster.swarm('node update --label-add picky=yes h3');
      await cluster.trySwarm('rebalance --yes picky');
      // Waits until the slot runs on h4 again.
      await cluster.swarm('service scale picky=4');
      return () => cluster.swarm('service update --detach --env-add NODE=h4 picky');
    },
  },
];
