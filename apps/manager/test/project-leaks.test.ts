import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { ENDPOINTS, SOCKETS, STREAM_TOPICS, type Endpoint } from '@skep/contract';
import { KINDS, type Kind } from '@skep/store';

import { ProjectFixture, sourceOf } from './project-fixture.ts';

// Every endpoint and WebSocket of the contract is called by users who must not see a stack. No response may contain a
// name or value of that stack, and a request that names one of its objects must fail as if the object did not exist.

type Headers = Record<string, string>;
type Refs = Readonly<Record<string, string>>;

interface Observer {
  readonly headers: () => Promise<Headers>;
  /** The stacks that are hidden, as project and name. */
  readonly hidden: readonly (readonly [string, string])[];
  /** It can read neither the metrics nor the state stream. */
  readonly isStackToken?: true;
}

const VAULT = ['vault', 'plantedvault'] as const;
const HOME = ['default', 'plantedhome'] as const;
const SIBLING = ['team', 'plantedsibling'] as const;

const fixture = new ProjectFixture();
const view = () => fixture.cluster.store.view();

const OBSERVERS: Readonly<Record<string, Observer>> = {
  'the administrator of another project': {
    hidden: [VAULT, HOME],
    headers: async () => {
      const headers = await fixture.signIn('ada', 'none');
      await fixture.bind('team', 'ada', 'admin');
      return headers;
    },
  },
  'a deployer of the default project': {
    hidden: [VAULT, SIBLING],
    headers: () => fixture.signIn('bob', 'deployer'),
  },
  'a token for one stack': {
    hidden: [VAULT, HOME, SIBLING],
    isStackToken: true,
    headers: async () => {
      const body = { name: 'ci', role: 'deployer', project: 'team', stack: 'own', days: 1 };
      return { authorization: `Bearer ${(await fixture.root().call('createToken', { body })).token}` };
    },
  },
};

beforeAll(async () => {
  await fixture.start(['vault', 'team']);
  for (const [project, mark] of [VAULT, HOME, SIBLING, ['team', 'own']] as const) {
    const { spec } = await fixture.deploy(project, mark);
    const stack = spec.name.replace(/_web$/, '');
    await fixture
      .root()
      .call('createSilence', { body: { match: { stack }, reason: 'test', durationMs: 600_000 } });
    fixture.cluster.commit((tx) => {
      const volumes = [{ node: 'one', name: `${stack}_data`, stack, error: 'failed' }];
      tx.create('backup', {
        id: `all${String(tx.logIndex)}`,
        name: 'all',
        place: '/b',
        nodeId: 'one',
        endedAtMs: 1,
        volumes,
        error: `volume ${stack}_data failed`,
      });
      tx.create('backup', { id: mark, name: mark, place: '/b', nodeId: 'one', endedAtMs: 1, stack });
      tx.create('volumeSet', {
        ...{ id: `${mark}set`, volumes: [`${stack}_data`], primaryId: 'one', term: 0, revision: 0 },
        ...{ standbys: [], standbysWanted: 1, maxLagMs: 60_000, problems: [{ code: 'noStandbyNode' }] },
      });
      const moved = [{ name: `${stack}_data`, sourceName: `${stack}_data` }];
      tx.create('volumeTransfer', {
        id: mark,
        volumes: moved,
        fromNodeId: 'one',
        toNodeId: 'one',
        phase: 'failed',
        endedAtMs: 1,
      });
    });
  }
});

afterAll(() => fixture.stop());

/** The names and the IDs of a stack's objects, by the parameter that takes them. */
function refsOf([project, mark]: readonly [string, string]): readonly [Refs, Refs] {
  const stack = project === 'default' ? mark : `${project}--${mark}`;
  const names = {
    service: `${stack}_web`,
    stack,
    network: `${stack}_default`,
    secret: `${stack}_pw`,
    config: `${stack}_conf`,
    volume: `${stack}_data`,
    task: `${mark}running`,
    build: `${mark}running`,
    transfer: mark,
    certificate: `${mark}.example.com`,
  };
  const ids = (['service', 'stack', 'network', 'secret', 'config'] as const).map((kind) => [
    kind,
    view().byName(kind, names[kind])!.id,
  ]);
  const deployment =
    view()
      .list('deployment')
      .find(({ name }) => name === stack)?.id ?? mark;
  return [
    { ...names, deployment },
    { ...Object.fromEntries(ids), task: `${mark}run`, certificate: `${mark}cert` },
  ];
}

const markedBy = ({ hidden }: Observer): RegExp =>
  new RegExp(hidden.flatMap((each) => [each[1], ...Object.values(refsOf(each)[1])]).join('|'), 'i');

function leakIn(observer: Observer, text: string): string[] {
  const at = text.search(markedBy(observer));
  return at === -1 ? [] : [text.slice(Math.max(0, at - 200), at + 80)];
}

/** Replaces the first letter after the prefix, which gives a reference of the same form that matches nothing. */
const absent = (ref: string): string => ref.replace(/^(\w+--)?./, '$1zz');

const hiddenState = (observer: Observer): unknown[] =>
  KINDS.filter((kind: Kind) => kind !== 'cluster' && kind !== 'project')
    .flatMap((kind) => view().list(kind))
    .filter((object) => markedBy(observer).test(JSON.stringify(object)));

const OTHER_PARAMS: Refs = { node: 'one', project: 'team', kind: 'user', subject: 'bob', repository: 'app' };
const keysOf = (schema: Endpoint['query']): string[] =>
  'shape' in schema ? Object.keys(schema.shape as object) : [];

/** They would end the session of the observer, or change what the later requests test. */
const SKIPPED: ReadonlySet<string> = new Set([
  'signOut',
  'updateMe',
  'putRoleBinding',
  'removeRoleBinding',
  'patchNode',
  'failOverNodes',
]);
const OPERATIONS = Object.entries<Endpoint>(ENDPOINTS).filter(
  ([name, { access }]) => access !== 'public' && !SKIPPED.has(name),
);

async function call(endpoint: Endpoint, headers: Headers, refs: Refs, query: Refs = {}): Promise<string> {
  const path = endpoint.path.replaceAll(/:(\w+)/g, (_, name: string) =>
    encodeURIComponent(refs[name] ?? OTHER_PARAMS[name] ?? 'x'),
  );
  const needsNode =
    endpoint.query.safeParse({}).error?.issues.some((issue) => issue.path[0] === 'node') === true;
  const search = new URLSearchParams({
    ...(needsNode && { node: 'one' }),
    ...(endpoint === ENDPOINTS.planPrune && { keepLocalImages: 'false' }),
    ...query,
  });
  const body = endpoint.method === 'GET' ? undefined : endpoint.example;
  const response = await fixture.follower.request(endpoint.method, `/api/v1${path}?${search.toString()}`, {
    headers,
    body,
  });
  return `${String(response.status)} ${response.text.replaceAll(/"(?:requestId|rev|now|digest)":"?\w+"?/g, '')}`;
}

test('the planted stacks are visible to an administrator', async () => {
  const headers = { ...(await fixture.leader.bearer('admin')), 'x-skep-project': '*' };
  const lists = OPERATIONS.filter(([, { method, path }]) => method === 'GET' && !path.includes(':'));
  const showing = [];
  for (const [name, endpoint] of lists) {
    if ((await call(endpoint, headers, {})).includes(VAULT[1])) {
      showing.push(name);
    }
  }
  expect(showing).toEqual(
    expect.arrayContaining([
      ...[
        'listServices',
        'listTasks',
        'listStacks',
        'listNetworks',
        'listSecrets',
        'listConfigs',
        'listDeployments',
      ],
      ...[
        'listContainers',
        'listImages',
        'listVolumes',
        'listVolumePlacements',
        'listVolumeSets',
        'listVolumeTransfers',
        'listBuilds',
        'planPrune',
      ],
      ...[
        'listDomains',
        'listCertificates',
        'listFindings',
        'listEvents',
        'listEndedTasks',
        'listBackups',
        'listSilences',
      ],
    ]),
  );
});

describe.each(Object.entries(OBSERVERS))('%s', (_title, observer) => {
  let headers: Headers;
  let before: unknown[];

  beforeAll(async () => {
    headers = await observer.headers();
    before = hiddenState(observer);
    fixture.streams.length = 0;
  });

  test('finds nothing in any list, also with all projects selected, and in the metrics', async () => {
    const responses: Record<string, string> = {};
    for (const [name, endpoint] of OPERATIONS.filter(([, { method }]) => method === 'GET')) {
      responses[name] = await call(endpoint, headers, {});
      const filters = keysOf(endpoint.query).includes('node') ? { node: 'one' } : {};
      responses[`${name} of all`] = await call(endpoint, headers, {}, { ...filters, project: '*' });
    }
    responses['prune'] = await call(ENDPOINTS.planPrune, headers, {}, { named: 'true', kind: 'logs' });
    responses['rebalance'] = await call(ENDPOINTS.planRebalance, headers, {});
    for (const server of [fixture.leader, fixture.follower]) {
      responses[server.origin] = (await server.request('GET', '/metrics', { headers })).text;
      expect(responses[server.origin]).toContain(
        observer.isStackToken ? 'permission_denied' : 'skep_raft_term',
      );
    }
    expect(
      Object.entries(responses).flatMap(([name, text]) =>
        leakIn(observer, text).map((leak) => `${name}: ${leak}`),
      ),
    ).toEqual([]);
  });

  test('gets the same response for a hidden object as for one that does not exist', async () => {
    const differing: string[] = [];
    for (const refs of observer.hidden.flatMap(refsOf)) {
      for (const [name, endpoint] of OPERATIONS) {
        const param = [...endpoint.path.matchAll(/:(\w+)/g)]
          .map(([, key]) => key!)
          .find((key) => key in refs);
        const filters =
          param === undefined && endpoint.method === 'GET'
            ? keysOf(endpoint.query).filter((key) => key in refs)
            : [];
        for (const key of param === undefined ? filters : [param]) {
          const request = async (ref: string): Promise<string> =>
            (await call(endpoint, headers, { [key]: ref }, key === param ? {} : { [key]: ref })).replaceAll(
              ref,
              'REF',
            );
          // These two create a stack, so only the refusal of a name of another project is comparable.
          const isCreating =
            ['deployStack', 'planStack', 'deployStackGit', 'planStackGit'].includes(name) &&
            !refs[key]!.includes('--');
          const [before, hidden] = isCreating
            ? ['', '']
            : [await request(absent(refs[key]!)), await request(refs[key]!)];
          // The health of the cluster changes with time. The hidden object must match the state before or after it.
          const missing = before === hidden ? before : await request(absent(refs[key]!));
          if (hidden !== missing || markedBy(observer).test(hidden)) {
            differing.push(`${name} ${refs[key]!}: ${hidden.slice(0, 300)} / ${missing.slice(0, 300)}`);
          }
        }
      }
    }
    expect(differing).toEqual([]);
  });

  test('gets the same response for a hidden project as for one that does not exist', async () => {
    const endpoints = Object.entries<Endpoint>(ENDPOINTS).filter(([, { path }]) => path.includes(':project'));
    expect(endpoints.length).toBeGreaterThanOrEqual(10);
    const responses = async (project: string): Promise<string[]> => {
      const texts = [];
      for (const [name, endpoint] of endpoints) {
        const refs = { project, name: 'x', ...(endpoint.path.includes('/shares/') && { kind: 'secret' }) };
        for (const query of [{}, { project: '*' }, { project: 'team' }, { project }]) {
          texts.push(`${name} ${(await call(endpoint, headers, refs, query)).replaceAll(project, 'REF')}`);
        }
      }
      return texts;
    };
    const hidden = await responses('vault');
    expect(hidden).toEqual(await responses('absent'));
    expect(hidden.filter((text) => !/^\w+ 40[034] /.test(text))).toEqual([]);
  });

  test('cannot use a hidden object in a stack, and learns nothing from the plan', async () => {
    for (const hidden of observer.hidden.filter(([project]) => project === 'vault')) {
      const [{ secret, config, network, volume, service, stack }] = refsOf(hidden);
      const port = fixture.service(service!).spec.endpoint!.ports![0]!.publishedPort!;
      const uses = [
        `ports: ["${String(port)}:80"]}}`,
        `deploy: {labels: {skep.domain: ${hidden[1]}.example.com/a, skep.domain.port: "80", skep.takeover: ${stack!}}}}}`,
        `secrets: [x]}}\nsecrets: {x: {external: true, name: ${secret!}}}`,
        `configs: [x]}}\nconfigs: {x: {external: true, name: ${config!}}}`,
        `networks: [x]}}\nnetworks: {x: {external: true, name: ${network!}}}`,
      ];
      for (const use of uses) {
        const source = `services: {other: {image: app, ${use}\n`;
        const plan = await fixture.leader.request('POST', '/api/v1/stacks/own/plan', {
          headers,
          body: { source, prune: false },
        });
        const deploy = await fixture.leader.request('PUT', '/api/v1/stacks/own', {
          headers,
          body: { source, prune: false },
        });
        expect(deploy.status, use).toBeGreaterThanOrEqual(400);
        const echoes = new RegExp([secret, config, network, `${hidden[1]}.example.com`].join('|'), 'g');
        expect(`${plan.text} ${deploy.text}`.replaceAll(echoes, ''), use).not.toMatch(markedBy(observer));
      }
      const source = `services: {other: {image: app, volumes: ["x:/x"]}}\nvolumes: {x: {external: true, name: ${volume!}}}\n`;
      await fixture.leader.request('PUT', '/api/v1/stacks/own', { headers, body: { source, prune: false } });
      const mounts = view()
        .list('service')
        .filter(({ spec }) => spec.task.container.mounts?.some((mount) => mount.source === volume));
      expect(mounts.map(({ spec }) => spec.name)).toEqual([service]);
    }
  });

  /** Returns the frames of the state stream while hidden stacks change. */
  async function readStream(): Promise<string> {
    const stream = await fixture.follower.socket('/stream?project=*', headers, 'console.v1').open();
    stream.send({ t: 'hello', v: 1, topics: STREAM_TOPICS });
    stream.send({ t: 'sub', id: 1, topic: 'stats', scope: { node: 'one' }, every: 500 });
    await stream.frame('stats');
    await until(
      'the snapshot is complete',
      () => stream.frames.filter(({ t }) => t === 'snap').length === STREAM_TOPICS.length,
    );
    for (const [project, mark] of observer.hidden) {
      await fixture.root(project).call('deployStack', {
        params: { stack: `${mark}_b` },
        body: { source: sourceOf(`${mark}b`, 9000) },
      });
      await fixture.root(project).call('removeStack', { params: { stack: `${mark}_b` } });
    }
    await fixture
      .root()
      .call('patchNode', { params: { node: 'one' }, body: { labels: { step: String(view().logIndex) } } });
    await until('the last change arrives', () =>
      stream.frames.some(({ t, rev }) => t === 'delta' && rev === view().logIndex),
    );
    stream.ws.close();
    return JSON.stringify(stream.frames);
  }

  test('finds nothing on any WebSocket', async () => {
    const texts = observer.isStackToken ? [] : [await readStream()];
    before = hiddenState(observer);

    for (const refs of observer.hidden.flatMap(refsOf)) {
      const selections = [
        { services: [refs['service']] },
        { stacks: [refs['stack']] },
        { tasks: [refs['task']] },
        { nodes: ['one'], previous: true },
      ];
      const starts = {
        logs: selections.flatMap((select) => [{ select }, { t: 'search', select, limit: 1 }]),
        exec: [{ cmd: ['sh'] }],
        run: [{}],
        portForward: [{ port: 80 }],
        containerLogs: [{ select: {} }, { t: 'search', select: {}, limit: 1 }],
        containerExec: [{ cmd: ['sh'] }],
      };
      expect(['stream', ...Object.keys(starts)].sort()).toEqual(Object.keys(SOCKETS).sort());
      for (const [name, frames] of Object.entries(starts)) {
        for (const frame of frames) {
          const path = SOCKETS[name as 'logs'].path.replaceAll(
            /:(\w+)/g,
            (_, key: string) => refs[key] ?? OTHER_PARAMS[key] ?? refs['task']!,
          );
          const socket = fixture.follower.socket(path, headers);
          socket.ws.once('open', () => socket.send({ t: 'start', ...frame }));
          await until(
            `${name} responds`,
            () => socket.refusal !== undefined || socket.closeCode !== undefined || socket.frames.length > 1,
          );
          texts.push(
            Object.values(refs).reduce(
              (text, ref) => text.replaceAll(ref, ''),
              JSON.stringify([socket.frames, socket.refusal]),
            ),
          );
          socket.ws.terminate();
        }
      }
    }
    expect(texts.flatMap((text) => leakIn(observer, text))).toEqual([]);
  });

  test('has changed no hidden object, and opened no stream to one', () => {
    expect(hiddenState(observer)).toEqual(before);
    const refs = observer.hidden
      .flatMap(refsOf)
      .flatMap((each) => Object.values(each).map((ref) => `"${ref}"`));
    const opened = fixture.streams
      .map((request) => JSON.stringify(request))
      .filter((text) => refs.some((ref) => text.includes(ref)));
    expect(opened).toEqual([]);
  });
});
