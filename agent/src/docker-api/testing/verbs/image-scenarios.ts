import { execFileSync } from 'node:child_process';
import { gzipSync, zstdCompressSync } from 'node:zlib';

import { importImage, jsonLines, listedTags, progressTexts, rootfs, runRegistry } from './image-steps.ts';
import type { Scenario } from './scenario.ts';
import { filterQuery, valueAt, type ObservedRequest, type VerbSession } from './session.ts';

const BODY: ObservedRequest = { select: ({ json }) => json };
const STATUS: ObservedRequest = { ignoreMessage: true };
const NAMES: ObservedRequest = {
  select: ({ json }) => ['RepoTags', 'RepoDigests'].map((key) => valueAt(json, key)),
};
const PROGRESS: ObservedRequest = {
  select: progressTexts,
  headers: { 'X-Registry-Auth': btoa('{}') },
  ignoreMessage: true,
};
const CONFIG_FIELDS = 'Cmd Entrypoint Env Labels User WorkingDir Volumes ExposedPorts StopSignal Healthcheck';
const CONFIG: ObservedRequest = {
  select: ['Author', 'Comment', ...CONFIG_FIELDS.split(' ').map((field) => `Config.${field}`)],
};
const SLEEPER = { Image: 'busybox', Cmd: ['sleep', '600'], HostConfig: { NetworkMode: 'none' } };
const COMPRESSORS: Readonly<Record<string, (input: Buffer) => Buffer>> = {
  gzip: gzipSync,
  zstd: zstdCompressSync,
  xz: (input) => execFileSync('xz', ['-0c'], { input }),
  bzip2: (input) => execFileSync('bzip2', ['-c'], { input }),
};

async function missingImage(session: VerbSession): Promise<void> {
  for (const line of [
    'GET /images/missing:1/json',
    'GET /images/localhost:5000/missing/json',
    'GET /images/library/missing/history',
    'POST /images/missing/tag?repo=app',
    'DELETE /images/missing',
    'DELETE /images/missing?force=1',
    'POST /commit?container=missing',
  ]) {
    await session.observe(line, line);
  }
  for (const line of [
    'GET /images/missing/get',
    'GET /images/UPPER/json',
    'DELETE /images/UPPER',
    'GET /distribution/UPPER/json',
    'POST /commit',
  ]) {
    await session.observe(line, line, STATUS);
  }
}

async function tagAndList(session: VerbSession): Promise<void> {
  await importImage(session, 'app:1', 'LABEL tier=web');
  await importImage(session, 'app:2', 'LABEL tier=db');
  await importImage(session, 'team/app:3');
  for (const query of [
    'repo=copy',
    'repo=copy:1&tag=2',
    'repo=copy&tag=-',
    'repo=sha256',
    `repo=copy@sha256:${'1'.repeat(64)}`,
    'repo=',
  ]) {
    await session.observe(`tag ${query}`, `POST /images/app:1/tag?${query}`);
  }
  await session.observe('names', 'GET /images/app:1/json', NAMES);
  await session.observe('history', 'GET /images/app:1/history', {
    select: ['*.Tags', '*.Comment', '*.Size', '*.CreatedBy'],
  });
  const filters: readonly Record<string, string[]>[] = [
    ...['app', '*/app', 'app:[^1]', '[a-c]??', 'a*p*:2', String.raw`\app`].map((pattern) => ({
      reference: [pattern],
    })),
    { reference: ['app:1', 'copy'] },
    { label: ['tier'] },
    { label: ['tier', 'tier=db'] },
    { since: ['app:1', 'app:2'], reference: ['app', '*/app'] },
    { before: ['team/app:3', 'app:2'], label: ['tier'] },
    { before: ['missing'] },
    { until: ['24h'], label: ['tier'] },
    { dangling: ['true'] },
    { unknown: ['1'] },
  ];
  for (const filter of filters) {
    await session.observe(
      `list ${Object.entries(filter).join(' ')}`,
      `GET /images/json?${filterQuery(filter)}`,
      { select: listedTags },
    );
  }
  await session.observe('legacy filter', 'GET /v1.40/images/json?filter=copy', { select: listedTags });
}

async function remove(session: VerbSession): Promise<void> {
  await session.must('POST /containers/create?name=source', SLEEPER);
  const id = String(valueAt(await session.must('POST /commit?container=source&repo=app'), 'Id'));
  await session.must('POST /images/app/tag?repo=other');
  await session.observe('id with two names', `DELETE /images/${id}`);
  await session.must('POST /containers/create?name=user', { ...SLEEPER, Image: 'app' });
  await session.observe('one of two names', 'DELETE /images/other', BODY);
  for (const state of ['stopped', 'running']) {
    await session.observe(`${state}: id`, `DELETE /images/${id}`);
    await session.observe(`${state}: name`, 'DELETE /images/app');
    if (state === 'stopped') {
      await session.must('POST /containers/user/start');
    }
  }
  await session.observe('running: forced id', `DELETE /images/${id}?force=1`);
  await session.observe('running: forced name', 'DELETE /images/app?force=1', BODY);
  await session.observe('image stays', `GET /images/${id}/json`, NAMES);
  await session.must('POST /containers/user/kill');
  await session.must('POST /containers/user/wait');
  await session.must(`DELETE /images/${id}?force=1`);
  await session.observe('stopped: after forced removal', `GET /images/${id}/json`, STATUS);
  await importImage(session, 'unused');
  await session.observe('unused', 'DELETE /images/unused', BODY);
}

async function prune(session: VerbSession): Promise<void> {
  await importImage(session, 'app', 'LABEL tier=old');
  await importImage(session, 'app', 'LABEL tier=web');
  await importImage(session, 'db', 'LABEL tier=db');
  const all = { dangling: ['false'], label: ['tier'] };
  const filters = {
    dangling: {},
    until: { ...all, until: ['24h'] },
    'label!': { ...all, 'label!': ['tier=db'] },
    all,
    unknown: { unknown: ['1'] },
  };
  for (const [label, filter] of Object.entries(filters)) {
    await session.observe(label, `POST /images/prune?${filterQuery(filter)}`, BODY);
  }
}

async function commit(session: VerbSession): Promise<void> {
  await session.must('POST /containers/create?name=source', {
    ...SLEEPER,
    Env: ['A=1'],
    Labels: { a: '1' },
    Volumes: { '/data': {} },
    ExposedPorts: { '80/tcp': {} },
    StopSignal: 'SIGUSR1',
    Healthcheck: { Test: ['CMD', 'true'], Retries: 2 },
  });
  const changes = (...lines: string[]): string =>
    lines.map((line) => `&changes=${encodeURIComponent(line)}`).join('');
  const cases: Record<string, readonly [string, object?]> = {
    plain: ['&author=Ada&comment=first'],
    changes: [changes('ENV B=$A', 'EXPOSE 81', 'USER 7', 'CMD ["true"]')],
    entrypoint: [changes('ENTRYPOINT ["env"]')],
    body: [
      '',
      {
        Entrypoint: ['env'],
        Env: ['B=2'],
        Labels: { b: '2' },
        Volumes: { '/more': {} },
        WorkingDir: '/tmp',
        Healthcheck: { Retries: 5 },
      },
    ],
    both: [changes('LABEL b=3'), { Cmd: ['true'], Labels: { b: '2' } }],
  };
  for (const [name, [query, body]] of Object.entries(cases)) {
    await session.must(`POST /commit?container=source&repo=${name}${query}`, body);
    await session.observe(name, `GET /images/${name}/json`, CONFIG);
  }
  await session.observe('history', 'GET /images/plain/history', {
    select: ['0.CreatedBy', '0.Comment', '0.Tags'],
  });
  await session.observe('invalid change', `POST /commit?container=source${changes('RUN true')}`);
  await session.observe('invalid body', 'POST /commit?container=source', { ...STATUS, body: { Env: 1 } });
}

async function archives(session: VerbSession): Promise<void> {
  await session.must('POST /containers/create?name=target', SLEEPER);
  for (const [format, compress] of Object.entries(COMPRESSORS)) {
    const body = compress(rootfs(format));
    await session.must(`POST /images/create?fromSrc=-&repo=app&tag=${format}`, body);
    await session.observe(`import ${format}`, `GET /images/app:${format}/json`, {
      select: ['Size', 'Comment'],
    });
    const { bytes } = await session.send(`GET /images/app:${format}/get`);
    await session.observe(`load ${format}`, 'POST /images/load?quiet=1', {
      ...PROGRESS,
      body: compress(bytes),
    });
    await session.must('PUT /containers/target/archive?path=/', body);
    await session.observe(`cp ${format}`, 'GET /containers/target/archive?path=/file', {
      select: (response) => response.bytes.includes(format),
    });
  }
  for (const path of ['app/get', 'get?names=app:xz&names=app']) {
    const { bytes: body } = await session.send(`GET /images/${path}`);
    await session.observe(`save ${path}`, 'POST /images/load?quiet=1', { ...PROGRESS, body });
  }
  const invalid = {
    text: Buffer.from('text'),
    empty: Buffer.alloc(0),
    rootfs: rootfs(''),
    truncated: gzipSync(rootfs('')).subarray(0, 30),
  };
  for (const [label, body] of Object.entries(invalid)) {
    await session.observe(`load ${label}`, 'POST /images/load', {
      body,
      select: (response) => jsonLines(response).map((line) => Object.keys(line as object)),
    });
  }
}

async function pushAndPull(session: VerbSession): Promise<void> {
  const registry = await runRegistry(session);
  const app = `${registry}/app`;
  await importImage(session, `${app}:1`);
  await importImage(session, `${app}:2`);
  await session.must(`POST /images/${app}:1/tag?repo=${registry}/copy`);
  for (const path of [
    'app/push',
    'app/push?tag=1',
    'copy/push?tag=latest',
    'app/push?tag=9',
    'missing/push',
  ]) {
    await session.observe(path, `POST /images/${registry}/${path}`, PROGRESS);
  }
  const remote = await session.observe('distribution', `GET /distribution/${app}:1/json`, {
    select: ['Platforms.*.os'],
  });
  const digest = String(valueAt(remote.json, 'Descriptor.digest'));
  session.alias(digest, 'pushed digest');
  session.alias(`actual: linux/${String(valueAt(remote.json, 'Platforms.0.architecture'))}`, 'own platform');
  await session.observe('distribution of a missing tag', `GET /distribution/${app}:9/json`, STATUS);
  await session.observe('inspect by digest', `GET /images/${app}@${digest}/json`, NAMES);
  const pull = `POST /images/create?fromImage=${app}`;
  const pulls = {
    tag: ':9&tag=1',
    digest: `&tag=${digest}`,
    'missing tag': ':9',
    'missing repository': '-missing',
    'other platform': ':1&platform=linux/s390x',
  };
  for (const [label, query] of Object.entries(pulls)) {
    await session.observe(`pull ${label}`, `${pull}${query}`, PROGRESS);
  }
  for (const name of ['copy', 'app:1', 'app:2']) {
    await session.observe(`remove ${name}`, `DELETE /images/${registry}/${name}`, BODY);
  }
  await session.must(pull);
  await session.observe('pull all tags', 'GET /images/json', { select: listedTags });
  await session.observe('remove by digest', `DELETE /images/${app}@${digest}`, BODY);
}

export const IMAGE_SCENARIOS: readonly Scenario[] = [
  { name: 'missing image', run: missingImage },
  {
    name: 'tag and list',
    run: tagAndList,
    differences: [
      {
        labels: ['tag repo='],
        skep: [400, 'repository name must have at least one component'],
        reason: 'Docker reports success and does nothing.',
      },
    ],
  },
  {
    name: 'remove',
    run: remove,
    differences: [
      {
        labels: ['stopped: after forced removal'],
        skep: [200],
        reason: 'The image stays without a name, because the container needs it to start again.',
      },
    ],
  },
  { name: 'prune', run: prune },
  { name: 'commit', run: commit },
  { name: 'import, save and load', run: archives },
  { name: 'push and pull', run: pushAndPull },
];
