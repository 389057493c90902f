import { buildArchive, buildBusyboxImage } from '@skep/oci/testing';

import {
  CLIENT_ERROR,
  WORDING,
  create,
  createBody,
  exec,
  inspect,
  run,
  shell,
  start,
  untilField,
  type CreateBody,
} from './container-steps.ts';
import type { Scenario } from './scenario.ts';
import { valueAt } from './session.ts';

const host = (HostConfig: object): CreateBody => ({ HostConfig });
const mount = (fields: object): CreateBody => host({ Mounts: [{ Target: '/m', ...fields }] });
const logging = (Config: object): CreateBody => host({ LogConfig: { Type: 'json-file', Config } });
const joined = (fields: object): CreateBody => host({ NetworkMode: 'container:taken', ...fields });

const INVALID: Readonly<Record<string, CreateBody>> = {
  'missing image': { Image: 'missing' },
  'relative working directory': { WorkingDir: 'here' },
  'stop signal': { StopSignal: 'BAD' },
  'nameless variable': { Env: ['=a'] },
  'health interval': { Healthcheck: { Interval: 5 } },
  'health start period': { Healthcheck: { StartPeriod: -1 } },
  'health retries': { Healthcheck: { Retries: -1 } },
  'auto-remove with restart': host({ AutoRemove: true, RestartPolicy: { Name: 'always' } }),
  'negative retry count': host({ RestartPolicy: { Name: 'on-failure', MaximumRetryCount: -1 } }),
  memory: host({ Memory: 1000 }),
  swap: host({ MemorySwap: 1e8 }),
  'CPU period': host({ CpuPeriod: 1 }),
  'CPU conflict': host({ NanoCpus: 1e8, CpuQuota: 5000 }),
  'OOM score': host({ OomScoreAdj: 2000 }),
  'shm size': host({ ShmSize: -1 }),
  capability: host({ CapAdd: ['BAD'] }),
  runtime: host({ Runtime: 'bad' }),
  'PID mode': host({ PidMode: 'bad' }),
  'IPC mode': host({ IpcMode: 'bad' }),
  'cgroup mode': host({ CgroupnsMode: 'bad' }),
  'IOPS limit of Windows': host({ IOMaximumIOps: 1 }),
  'bandwidth limit of Windows': host({ IOMaximumBandwidth: 1 }),
  'extra host': host({ ExtraHosts: ['a:nonsense'] }),
  'empty annotation': host({ Annotations: { '': 'a' } }),
  'joined network with DNS': joined({ Dns: ['127.0.0.1'] }),
  'joined network with hosts': joined({ ExtraHosts: ['a:127.0.0.1'] }),
  'joined network with links': joined({ Links: ['taken:a'] }),
  'joined network with all ports': joined({ PublishAllPorts: true }),
  'host UTS with hostname': { Hostname: 'a', ...host({ UTSMode: 'host' }) },
  'log option': logging({ bad: '1' }),
  'log mode': logging({ mode: 'bad' }),
  'log buffer in blocking mode': logging({ 'max-buffer-size': '1m' }),
  'mount type': mount({ Type: 'bad' }),
  'mount on root': mount({ Type: 'volume', Target: '/' }),
  'missing bind source': mount({ Type: 'bind', Source: '/missing/source' }),
  'bind with volume options': mount({
    Type: 'bind',
    Source: '/missing/source',
    VolumeOptions: { Subpath: 'a' },
  }),
  'volume with bind options': mount({ Type: 'volume', BindOptions: { Propagation: 'shared' } }),
  'anonymous subpath': mount({ Type: 'volume', VolumeOptions: { Subpath: 'a' } }),
  'subpath outside': mount({ Type: 'volume', Source: 'data', VolumeOptions: { Subpath: '../a' } }),
  'tmpfs source': mount({ Type: 'tmpfs', Source: 'a' }),
  'duplicate target': host({ Binds: ['one:/m', 'two:/m/'] }),
  'missing volumes-from': host({ VolumesFrom: ['missing'] }),
};

const COMMANDS: Readonly<Record<string, CreateBody>> = {
  inherited: {},
  'empty entrypoint': { Entrypoint: [] },
  'empty entrypoint and command': { Entrypoint: [], Cmd: [] },
  'empty entrypoint with command': { Entrypoint: [], Cmd: ['own'] },
  'blank entrypoint': { Entrypoint: [''] },
  'blank entrypoint with command': { Entrypoint: [''], Cmd: ['own'] },
  'own entrypoint': { Entrypoint: 'own' },
  'empty command': { Cmd: [] },
  'blank command': { Cmd: [''] },
};

function denyMkdir(conditions: object): CreateBody {
  const syscalls = ['mkdir', 'mkdirat'].map((name) => ({ name, action: 'SCMP_ACT_ERRNO', ...conditions }));
  const profile = JSON.stringify({ defaultAction: 'SCMP_ACT_ALLOW', syscalls });
  return { ...shell('mkdir /a'), ...host({ SecurityOpt: [`seccomp=${profile}`] }) };
}

const EFFECTS: Readonly<Record<string, CreateBody>> = {
  domainname: {
    Hostname: 'a',
    Domainname: 'b.test',
    ...shell('cat /proc/sys/kernel/domainname /etc/hostname'),
  },
  'console-size': { Tty: true, ...shell('stty size'), ...host({ ConsoleSize: [11, 77] }) },
  'read-only': {
    ...shell('touch /a /etc/hosts /etc/hostname /etc/resolv.conf /dev/shm/a'),
    ...host({ ReadonlyRootfs: true }),
  },
  user: {
    User: 'www-data',
    WorkingDir: '/new/dir',
    ...shell('id; echo $HOME; stat -c "%u %a" .'),
    ...host({ GroupAdd: ['tty', '77'] }),
  },
  tmpfs: { ...shell('stat -c %a /new; ls /var'), ...host({ Tmpfs: { '/new': '', '/var': 'exec' } }) },
  'seccomp-included': denyMkdir({ includes: { caps: ['CAP_CHOWN'], minKernel: '4.8' } }),
  'seccomp-not-included': denyMkdir({ includes: { caps: ['CAP_CHOWN', 'CAP_SYS_ADMIN'] } }),
  'seccomp-excluded': denyMkdir({ excludes: { caps: ['CAP_CHOWN', 'CAP_SYS_ADMIN'] } }),
  'seccomp-other-architecture': denyMkdir({ includes: { arches: ['s390'] } }),
  'seccomp-newer-kernel': denyMkdir({ includes: { minKernel: '99.0' } }),
};

export const CREATE_SCENARIOS: readonly Scenario[] = [
  {
    name: 'invalid create requests',
    differences: [
      { labels: ['capability'], skep: [400, 'invalid capability: "BAD"'], reason: WORDING },
      {
        labels: ['IOPS limit of Windows'],
        skep: [
          501,
          'HostConfig.IOMaximumIOps is not supported: it requires Windows; use a rate limit for the device',
        ],
        reason: 'Unsupported features get status 501.',
      },
      {
        labels: ['bandwidth limit of Windows'],
        skep: [
          501,
          'HostConfig.IOMaximumBandwidth is not supported: it requires Windows; use a rate limit for the device',
        ],
        reason: 'Unsupported features get status 501.',
      },
    ],
    run: async (session) => {
      await create(session, 'taken');
      for (const name of ['taken', 'a', '-a']) {
        await session.observe(`name ${name}`, `POST /containers/create?name=${name}`, {
          body: createBody({ Volumes: { '/v': {} } }),
        });
      }
      await session.observe('volumes of failed requests', 'GET /volumes', { select: ['Volumes.length'] });
      for (const [label, body] of Object.entries(INVALID)) {
        await session.observe(label, 'POST /containers/create', {
          body: createBody(body),
          select: ['Warnings'],
        });
      }
    },
  },
  {
    name: 'entrypoint and command',
    run: async (session) => {
      const image = buildBusyboxImage({ config: { entrypoint: ['entry'], cmd: ['command'] } });
      await session.must('POST /images/load', buildArchive(image, ['entry:latest']));
      for (const [label, fields] of Object.entries(COMMANDS)) {
        await session.observe(label, 'POST /containers/create?name=subject', {
          body: { Image: 'entry', ...fields },
        });
        await session.observe(`${label}: result`, 'GET /containers/subject/json', {
          select: ['Path', 'Args', 'Config.Entrypoint', 'Config.Cmd'],
        });
        await session.send('DELETE /containers/subject');
      }
    },
  },
  {
    name: 'settings seen from inside',
    run: async (session) => {
      for (const [name, body] of Object.entries(EFFECTS)) {
        session.note(name, await run(session, name, body).catch(String));
      }
      await start(session, 'owner', {
        Shell: ['echo', 'shell'],
        Healthcheck: { Test: ['CMD-SHELL', 'true'], Interval: 2e8 },
        ...host({ Runtime: 'runc', Sysctls: { 'net.ipv4.ip_unprivileged_port_start': '500' } }),
      });
      await run(session, 'joiner', { Cmd: ['true'], ...host({ NetworkMode: 'container:owner' }) });
      session.note(
        'sysctl after a join',
        await exec(session, 'owner', shell('cat /proc/sys/net/ipv4/ip_unprivileged_port_start')),
      );
      await untilField(session, 'owner', 'State.Health.Status', 'healthy');
      session.note('health check shell', await inspect(session, 'owner', 'State.Health.Log.0.Output'));
      session.note('requested runtime', await inspect(session, 'owner', 'HostConfig.Runtime'));
      session.note(
        'default runtime matches info',
        (await inspect(session, 'joiner', 'HostConfig.Runtime')) ===
          valueAt(await session.must('GET /info'), 'DefaultRuntime'),
      );
    },
  },
  {
    name: 'failed starts',
    differences: [
      { labels: ['user'], skep: [400], reason: CLIENT_ERROR },
      {
        labels: ['checkpoint'],
        skep: [501, 'checkpoint is not supported: start the container without a checkpoint'],
        reason: 'Unsupported features get status 501.',
      },
    ],
    run: async (session) => {
      const bodies = {
        missing: { Cmd: ['missing'] },
        denied: { Cmd: ['/etc/passwd'] },
        user: { User: 'missing' },
      };
      for (const [name, body] of Object.entries(bodies)) {
        await create(session, name, body);
        await session.observe(name, `POST /containers/${name}/start`, { ignoreMessage: true });
        await session.observe(`${name}: state`, `GET /containers/${name}/json`, {
          select: ['State.Status', 'State.ExitCode'],
        });
      }
      await create(session, 'valid');
      await session.observe('checkpoint', 'POST /containers/valid/start?checkpoint=a');
    },
  },
];
