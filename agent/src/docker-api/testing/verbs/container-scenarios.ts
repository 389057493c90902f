import { CREATE_SCENARIOS } from './container-create.ts';
import { EXEC_SCENARIOS } from './container-execs.ts';
import { FILE_SCENARIOS } from './container-files.ts';
import { STATE_SCENARIOS } from './container-states.ts';
import {
  WORDING,
  create,
  exec,
  inspect,
  run,
  shell,
  sortedAt,
  start,
  streamText,
  untilField,
} from './container-steps.ts';
import type { Scenario } from './scenario.ts';
import { filterQuery } from './session.ts';

const LIST_FILTERS = [
  ...['status=exited', 'status=bad', 'exited=3', 'exited=0', 'name=^/f', 'name=ir', 'label=a', 'label=a=2'],
  ...[
    'ancestor=busybox',
    'ancestor=alias:1',
    'ancestor=docker.io/library/busybox',
    'ancestor=child',
    'ancestor=missing',
  ],
  ...['before=third', 'since=first', 'since=missing', 'volume=data', 'volume=/data', 'network=none'],
  ...[
    'expose=80',
    'expose=70-90/udp',
    'publish=80',
    'health=none',
    'is-task=false',
    'isolation=default',
    'bad=1',
  ],
];

const LIST: Scenario = {
  name: 'list and prune',
  differences: [
    {
      labels: ['status=bad', 'status=bad without all'],
      skep: [
        400,
        "invalid filter 'status=bad': must be one of created, running, paused, restarting, removing, exited, dead",
      ],
      reason: WORDING,
    },
    {
      labels: ['expose=80'],
      skep: [200, ['/second']],
      reason: 'dockerd omits the exposed ports of a container without a network.',
    },
  ],
  run: async (session) => {
    await run(session, 'first', { ...shell('touch /a; exit 3'), Labels: { a: '1' } });
    await start(session, 'second', {
      Labels: { a: '2' },
      ExposedPorts: { '80/tcp': {} },
      HostConfig: { Binds: ['data:/data'] },
    });
    await session.must('POST /images/busybox/tag?repo=alias&tag=1');
    await session.must('POST /commit?container=first&repo=child', {});
    await create(session, 'third', { Image: 'child', Labels: { a: '3' } });
    const select = sortedAt('*.Names.0');
    for (const query of ['', 'all=1', 'limit=1', 'limit=-1', 'all=1&since=first', 'all=1&before=second']) {
      await session.observe(`list ${query}`, `GET /containers/json?${query}`, { select });
    }
    for (const filter of LIST_FILTERS) {
      const [key = '', value = ''] = filter.split(/=(.*)/);
      const query = filterQuery({ [key]: [value] });
      await session.observe(filter, `GET /containers/json?all=1&${query}`, { select });
      if (['status', 'exited', 'before', 'since'].includes(key)) {
        await session.observe(`${filter} without all`, `GET /containers/json?${query}`, { select });
      }
    }
    await session.observe('summary', 'GET /containers/json?all=1', {
      select: ['*.Command', '*.State', '*.Image', '*.HostConfig'],
    });
    for (const filters of [{ bad: ['1'] }, { until: ['1h'] }, { 'label!': ['a'] }, { label: ['a=1'] }, {}]) {
      await session.observe(
        `prune ${JSON.stringify(filters)}`,
        `POST /containers/prune?${filterQuery(filters)}`,
        { select: ['ContainersDeleted'] },
      );
    }
  },
};

const LOGS: Scenario = {
  name: 'logs and wait',
  differences: [
    {
      labels: ['no stream'],
      skep: [400, "must specify at least one of 'stdout' or 'stderr'"],
      reason: WORDING,
    },
  ],
  run: async (session) => {
    const Config = {
      labels: 'a,missing',
      'labels-regex': '^x',
      env: 'E',
      'env-regex': '^F',
      tag: '{{.Name}}/{{.ImageName}}',
    };
    await run(session, 'done', {
      ...shell('echo 1; echo 2; printf 3; exit 4'),
      Labels: { a: 'b c', xy: 'd,e', z: '1' },
      Env: ['E=1=2', 'FG=(3)'],
      HostConfig: { LogConfig: { Type: 'json-file', Config } },
    });
    for (const query of [
      'tail=0',
      'tail=2',
      'tail=-1',
      'tail=bad',
      'timestamps=1',
      'details=1&tail=1',
      'since=9999999999',
      'until=1',
      'follow=1',
    ]) {
      await session.observe(query, `GET /containers/done/logs?stdout=1&${query}`, { select: streamText });
    }
    await session.observe('no stream', 'GET /containers/done/logs');
    await session.observe('attach', 'POST /containers/done/attach?logs=1&stdout=1', { select: streamText });
    await create(session, 'silent', { HostConfig: { LogConfig: { Type: 'none' } } });
    await session.observe('driver none', 'GET /containers/silent/logs?stdout=1');
    for (const path of ['done/wait', 'silent/wait', 'missing/wait', 'done/wait?condition=bad']) {
      await session.observe(path, `POST /containers/${path}`, { select: [''] });
    }
  },
};

const UPDATE: Scenario = {
  name: 'update and rename',
  differences: [
    {
      labels: ['restarted'],
      skep: [200, { 'State.Status': 'running', 'State.FinishedAt': '0001-01-01T00:00:00Z', RestartCount: 0 }],
      reason: 'FinishedAt describes the current run, not the previous one.',
    },
  ],
  run: async (session) => {
    await start(session, 'live', { HostConfig: { PidsLimit: 50, Memory: 2 ** 26, AutoRemove: true } });
    const updates = {
      'restart policy with auto-remove': { RestartPolicy: { Name: 'always' } },
      'too little memory': { Memory: 1 },
      'no PID limit': { PidsLimit: -1 },
      'CPU shares': { CpuShares: 300 },
    };
    for (const [label, body] of Object.entries(updates)) {
      await session.observe(label, 'POST /containers/live/update', { body });
    }
    session.note(
      'PID limit',
      await exec(session, 'live', shell('cd /sys/fs/cgroup; cat pids.max pids/pids.max 2>/dev/null')),
    );
    await create(session, 'other');
    await session.must('POST /containers/other/update', {
      CgroupParent: 'other',
      Memory: 2 ** 26,
      MemorySwap: -1,
    });
    await session.observe('updated', 'GET /containers/other/json', {
      select: ['HostConfig.CgroupParent', 'HostConfig.Memory', 'HostConfig.MemorySwap'],
    });
    for (const name of ['', 'live', 'a!', '/renamed']) {
      await session.observe(`rename to ${name}`, `POST /containers/other/rename?name=${name}`, {
        ignoreMessage: true,
      });
    }
    session.note('name', await inspect(session, 'renamed', 'Name'));
    await session.must('POST /containers/live/restart');
    await session.observe('restarted', 'GET /containers/live/json', {
      select: ['State.Status', 'State.FinishedAt', 'RestartCount'],
    });
  },
};

const RESTART_POLICY: Scenario = {
  name: 'restart policy',
  run: async (session) => {
    await start(session, 'limited', {
      ...shell('exit 2'),
      HostConfig: { RestartPolicy: { Name: 'on-failure', MaximumRetryCount: 2 } },
    });
    await untilField(session, 'limited', 'State.Status', 'exited');
    await session.observe('gave up', 'GET /containers/limited/json', {
      select: ['RestartCount', 'State.ExitCode'],
    });
    await start(session, 'looping', { Cmd: ['false'], HostConfig: { RestartPolicy: { Name: 'always' } } });
    await untilField(session, 'looping', 'State.Status', 'restarting');
    await session.observe('remove', 'DELETE /containers/looping', { ignoreMessage: true });
    await session.observe('prune', 'POST /containers/prune', { select: ['ContainersDeleted'] });
    await session.observe('stop', 'POST /containers/looping/stop');
    await untilField(session, 'looping', 'State.Status', 'exited');
  },
};

export const CONTAINER_SCENARIOS: readonly Scenario[] = [
  ...STATE_SCENARIOS,
  ...CREATE_SCENARIOS,
  ...FILE_SCENARIOS,
  ...EXEC_SCENARIOS,
  LIST,
  LOGS,
  UPDATE,
  RESTART_POLICY,
];
