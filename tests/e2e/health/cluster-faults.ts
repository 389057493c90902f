import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

import { must, waitUntil } from '@skep/lab';

import { HostPrograms } from '../../compatibility/host-programs.ts';
import { WebhookReceiver } from '../webhook-receiver.ts';
import type { Cluster } from './cluster.ts';
import type { Fault } from './fault.ts';

const crash =
  (host: string): Fault['inject'] =>
  async ({ lab }) => {
    await lab.crash(host);
    return () => lab.start(host);
  };

const onHost =
  (host: string, script: string, repair: string): Fault['inject'] =>
  async (cluster) => {
    await cluster.shell(host, script);
    return () => cluster.shell(host, repair);
  };

const withCli =
  (command: string, repair: string): Fault['inject'] =>
  async (cluster) => {
    await cluster.swarm(command);
    return () => cluster.swarm(repair);
  };

/** `command` configures a URL, whose receiver then rejects the call that `test` makes. */
const failingReceiver =
  (command: string, test: string, remove: string): Fault['inject'] =>
  async (cluster) => {
    const receiver = await WebhookReceiver.open(cluster.lab.switch.clientAddress);
    cluster.defer(() => receiver.close());
    await cluster.swarm(`${command} --url-file ${cluster.file('url', receiver.url)}`);
    cluster.defer(() => cluster.swarm(remove));
    receiver.status = 500;
    await cluster.trySwarm(test);
    return () => {
      receiver.status = 200;
      return cluster.swarm(test);
    };
  };

const dataRoot = ({ lab }: Cluster, host: string): string => lab.host(host).paths.dataRoot;

export const CLUSTER_FAULTS: readonly Fault[] = [
  {
    title: 'a manager loses power',
    check: 'managers',
    controllers: ['QuorumNotifier', 'LeaseController', 'MigrationController'],
    code: 'manager.lost',
    subject: 'h3',
    inject: crash('h3'),
  },
  { title: 'a worker loses power', check: 'nodes', code: 'node.down', subject: 'h4', inject: crash('h4') },
  {
    title: 'a firewall drops VXLAN',
    check: 'data path',
    code: 'node.dataPathBlocked',
    subject: 'h4',
    inject: onHost(
      'h4',
      "nft 'table inet fault { chain input { type filter hook input priority -10; udp dport 4789 drop; }; }'",
      'nft delete table inet fault',
    ),
  },
  {
    title: 'a host joins a network that an overlay hides',
    check: 'subnets',
    code: 'subnet.overlap',
    subject: 'backend',
    inject: async (cluster) => {
      await cluster.swarm('network create --subnet 192.168.77.0/24 backend');
      cluster.defer(() => cluster.swarm('network rm backend'));
      return onHost(
        'h4',
        'ip address add 192.168.77.4/24 dev eth0',
        'ip address del 192.168.77.4/24 dev eth0',
      )(cluster);
    },
  },
  {
    title: 'a manager gets a public address',
    check: 'internet',
    code: 'exposed.api',
    subject: 'cluster',
    inject: onHost('h3', 'ip address add 203.0.113.3/32 dev eth0', 'ip address del 203.0.113.3/32 dev eth0'),
  },
  {
    title: 'encryption does not cover a network',
    check: 'encryption',
    code: 'encryption.partial',
    subject: 'cluster',
    inject: async (cluster) => {
      await cluster.swarm('network create plain');
      cluster.defer(() => cluster.swarm('network rm plain'));
      return withCli('update --encrypt-networks=true', 'update --encrypt-networks=false')(cluster);
    },
  },
  {
    title: 'the managers lack the DNS hook',
    check: 'DNS provider',
    code: 'dnsProgram.missing',
    subject: 'h3',
    inject: withCli('certificate settings --dns-hook absent', 'certificate settings --reset dns-provider'),
  },
  {
    title: 'masking is turned off',
    check: 'settings',
    code: 'setting.masking',
    subject: 'cluster',
    inject: withCli('update --mask-sensitive-values=false', 'update --mask-sensitive-values=true'),
  },
  {
    title: 'a channel rejects messages',
    check: 'notifications',
    controllers: ['NotificationController'],
    code: 'channel.failing',
    subject: 'chat',
    inject: failingReceiver(
      'notification set --webhook json chat',
      'notification test chat',
      'notification rm chat',
    ),
  },
  {
    title: 'the hook of the floating IP fails',
    check: 'floating IP',
    controllers: ['FloatingIpController'],
    code: 'floatingIp.hookFailed',
    subject: 'cluster',
    inject: async (cluster) => {
      const url = 'http://127.0.0.1:1/ip';
      await cluster.swarm('node update --label-add server-id=1 h1');
      cluster.defer(() => cluster.swarm('node update --label-rm server-id h1'));
      await cluster.swarm(
        `floating-ip set 203.0.113.7 --token-file ${cluster.file('token', 'token')} --status-url ${url} --status-field server --assign-url ${url} --assign-body {server-id}`,
      );
      return () => cluster.swarm('floating-ip rm');
    },
  },
  {
    title: 'the heartbeat URL fails',
    check: 'heartbeat',
    controllers: ['HeartbeatController'],
    code: 'cluster.heartbeat',
    subject: 'cluster',
    inject: failingReceiver('heartbeat set', 'heartbeat test', 'heartbeat rm'),
  },
  {
    title: 'the identity provider is unreachable',
    check: 'single sign-on',
    controllers: ['SsoController'],
    code: 'cluster.sso',
    subject: 'cluster',
    inject: async (cluster) => {
      // The settings are saved although their test fails.
      await cluster.trySwarm('sso set --issuer http://127.0.0.1:1 --client-id skep');
      return () => cluster.swarm('sso rm --yes');
    },
  },
  {
    title: 'an audit destination fails',
    check: 'audit forwarding',
    controllers: ['AuditForwarder'],
    code: 'cluster.auditForwarding',
    subject: 'cluster',
    inject: (cluster) =>
      failingReceiver(
        `audit forward set siem --signing-key-file ${cluster.file('key', 'a signing key for the test')}`,
        'audit forward test siem',
        'audit forward rm siem',
      )(cluster),
  },
  {
    title: 'the history database of a follower cannot start',
    check: 'history database',
    controllers: ['UsageArchiver'],
    code: 'history.down',
    subject: 'h3',
    inject: async (cluster) => {
      const data = await cluster.shell(
        'h3',
        `dirname $(find ${dataRoot(cluster, 'h3')} -name postmaster.pid)`,
      );
      const [file, pid] = [`${data.trim()}/postgresql.auto.conf`, `$(head -1 ${data.trim()}/postmaster.pid)`];
      return onHost('h3', `echo broken=1 >>${file}; kill -INT ${pid}`, `sed -i /broken/d ${file}`)(cluster);
    },
  },
  {
    title: 'a follower cannot save the usage history',
    check: 'controllers',
    controllers: ['UsagePersister'],
    code: 'manager.controller',
    subject: 'h3',
    isDelayed: true,
    inject: async (cluster) => {
      const directory = `${dataRoot(cluster, 'h3')}/raft/usage`;
      await cluster.shell('h3', `chmod 500 ${directory}`);
      return async () => {
        await cluster.shell('h3', `chmod 700 ${directory}`);
        // The next attempt would come after five minutes.
        await cluster.lab.host('h3').killManager();
      };
    },
  },
  {
    title: 'an installer fails during an upgrade',
    check: 'upgrade',
    controllers: ['UpgradeController'],
    code: 'upgrade.failed',
    subject: 'h4',
    inject: async (cluster) => {
      const name = `skep-9.0.0-linux-${process.arch}`;
      mkdirSync(join(cluster.folder, name));
      await must(['tar', '-czf', `${cluster.folder}/next.tar.gz`, '-C', cluster.folder, name]);
      const argv = ['--upgrade-command=/bin/false'];
      await new HostPrograms(cluster.lab.host('h4'), argv).switchToToday();
      await cluster.swarm(`upgrade --detach --skip-missing ${cluster.folder}/next.tar.gz`);
      return async () => {
        await cluster.swarm('upgrade cancel');
        await cluster.lab.host('h4').killAgent();
        await cluster.lab.host('h4').startAgent();
      };
    },
  },
  {
    title: 'a node blocks a CA rotation',
    check: 'CA',
    controllers: ['CaRotationController', 'CertificateWatch'],
    code: 'cluster.caRotation',
    subject: 'CA rotation',
    inject: async (cluster) => {
      const repair = await crash('h4')(cluster);
      await cluster.swarm('ca --rotate --yes --detach');
      return async () => {
        await repair();
        // The last phase closes the connections between the managers.
        const isComplete = async () =>
          ((await cluster.call('GET', '/cluster/ca')) as { rotation?: object }).rotation === undefined;
        await waitUntil('the rotation is complete', isComplete, { timeoutMs: 120_000 });
      };
    },
  },
  {
    title: 'a Docker client certificate is about to expire',
    check: 'Docker API',
    code: 'certificate.clientExpiring',
    subject: 'traefik',
    event: 'certificate.clientExpiring',
    inject: async (cluster) => {
      await cluster.swarm('docker enable');
      await cluster.swarm(`docker cert create --days 8 --output ${cluster.folder}/tls traefik`);
      await cluster.skipMinutes(7 * 24 * 60);
      return () => cluster.swarm('docker cert rm traefik');
    },
  },
];
