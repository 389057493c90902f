import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';

import { ActiveBuilds } from '../buildkit/active-builds.ts';
import { apiRoutes } from '../server.ts';
import { Harness } from '../testing/harness.ts';
import { probe, type Outcome, type ProbeRequest } from '../testing/support-probe.ts';
import { sampleFor, schemaFields } from '../testing/support-samples.ts';
import type { Status } from './rows.ts';
import { ENTRIES, rowsOf } from './table.ts';

const ENDPOINTS = [...new Set(ENTRIES.flatMap(({ endpoints }) => endpoints))];
const FIELDS = ENDPOINTS.flatMap((endpoint) =>
  rowsOf(endpoint).flatMap((row) =>
    row.names.map((name) => ({ ...row, ...sampleFor(endpoint, row, name), endpoint, name })),
  ),
);
type Field = (typeof FIELDS)[number];

function casesOf(...statuses: Status[]): [string, Field][] {
  return FIELDS.filter(({ status }) => statuses.includes(status)).map((field) => [field.title, field]);
}

/** Fields that the server compares with its state or with the only valid value. Their sample is a mismatch. */
const MISMATCHES: readonly (readonly [RegExp, RegExp])[] = [
  [/query:version$/, /out of sequence/],
  [/images\/(\{|get).* query:platform/, /does not provide the specified platform/],
  [/services.*update body:Name$/, /renaming services/],
  [/\.(Secret|Config)(ID|Name)$/, /(secret|config) not found/],
  [/query:scope/, /not found/],
  [/query:link/, /default link name|No such container/],
  [/query:detachKeys/, /detach keys/i],
  [/(secrets|configs).*update body:(Name|Data)/, /only updates to Labels/],
  [/ExternalCAs\[].Protocol/, /invalid protocol/],
  [/body:password/, /login attempt/],
  [/body:IPAM.Driver/, /sample/],
];

const baselines = new Map<string, Outcome>();

/** Probes twice, because a difference from the baseline proves nothing unless the baseline is reproducible. */
async function baseline(endpoint: string, request: ProbeRequest): Promise<Outcome> {
  const key = endpoint + JSON.stringify(request);
  let outcome = baselines.get(key);
  if (outcome === undefined) {
    outcome = await probe(endpoint, request);
    expect(JSON.stringify(await probe(endpoint, request))).toBe(JSON.stringify(outcome));
    baselines.set(key, outcome);
  }
  return outcome;
}

beforeAll(() => {
  vi.useFakeTimers({ toFake: ['Date'], now: 1_800_000_000_000 });
});

afterAll(() => {
  vi.useRealTimers();
});

describe('the table lists', () => {
  test('exactly the routes of the server', async () => {
    const harness = await Harness.start();
    const routes = apiRoutes(harness.context, new ActiveBuilds(harness.context)).map(
      ({ method, path }) => `${method} ${path}`,
    );
    await harness.stop();
    expect(routes.toSorted()).toEqual(ENDPOINTS.toSorted());
  });

  test('each field once', () => {
    const titles = FIELDS.map(({ title }) => title);
    expect(titles).toEqual([...new Set(titles)]);
  });

  test.each(ENDPOINTS.filter((endpoint) => rowsOf(endpoint).length > 0))(
    'the query parameters that %s reads',
    async (endpoint) => {
      const endpointFields = FIELDS.filter((field) => field.endpoint === endpoint);
      using get = vi.spyOn(URLSearchParams.prototype, 'get');
      using getAll = vi.spyOn(URLSearchParams.prototype, 'getAll');
      await probe(endpoint, endpointFields[0]?.request(undefined) ?? {});
      // `session` is not a part of the Engine API: `swarm build` uses it.
      const listed = [
        'filters',
        'session',
        ...endpointFields.filter(({ location }) => location === 'query').map(({ path }) => path),
      ];
      expect(
        [...get.mock.calls, ...getAll.mock.calls].flat().filter((name) => !listed.includes(name)),
      ).toEqual([]);
    },
  );

  test('every field of the body schemas', () => {
    const missing = ENDPOINTS.flatMap((endpoint) => {
      const listed = FIELDS.filter((field) => field.endpoint === endpoint && field.location === 'body');
      // If an object is not honoured, its status applies to all its fields.
      const isListed = (leaf: string): boolean =>
        listed.some(
          ({ path, status }) =>
            leaf === path ||
            (status !== 'honoured' && leaf.replaceAll('[]', '').startsWith(`${path.replaceAll('[]', '')}.`)),
        );
      return [...schemaFields(endpoint).keys()]
        .filter((leaf) => !isListed(leaf))
        .map((leaf) => `${endpoint} ${leaf}`);
    });
    expect(missing).toEqual([]);
  });
});

test.each(casesOf('honoured'))('honours %s', async (title, { endpoint, request, value }) => {
  const without = await baseline(endpoint, request(undefined));
  const withField = await probe(endpoint, request(value));
  const error = MISMATCHES.find(([pattern]) => pattern.test(title))?.[1];
  expect(withField.status < 400 ? 'accepted' : withField.text).toMatch(error ?? /^accepted$/);
  // The manager stores whatever it gets, so a container setting must also reach the task's container.
  const isContainerSetting =
    /ContainerSpec\.(?!Secrets|Configs)|Limits|LogDriver|DriverOpts/.test(title) &&
    endpoint.includes('services');
  const effect = (outcome: Outcome): string =>
    JSON.stringify(isContainerSetting ? outcome.taskContainer() : outcome);
  expect(effect(withField)).not.toBe(effect(without));
});

test.each(casesOf('rejected', 'rejected-later'))(
  'rejects %s',
  async (_, { endpoint, request, value, name }) => {
    const { status, text } = await probe(endpoint, request(value));
    expect([400, 501]).toContain(status);
    for (const part of name.toLowerCase().split('=')) {
      expect(text.toLowerCase()).toContain(part);
    }
  },
);

test.each(casesOf('rejected').filter(([title]) => !title.includes('=')))(
  'accepts the zero value of %s',
  async (_, field) => {
    const zeros: Record<string, unknown> = { string: '', number: 0, boolean: false, object: {} };
    const zero = Array.isArray(field.value) ? [] : zeros[typeof field.value];
    const { status, text } = await probe(
      field.endpoint,
      field.request(field.location === 'query' ? '0' : zero),
    );
    expect(status < 400 ? 'accepted' : text).toBe('accepted');
  },
);

test.each(
  ENTRIES.flatMap(({ endpoints, rejection }) =>
    rejection === undefined ? [] : endpoints.map((endpoint) => [endpoint, rejection] as const),
  ),
)('rejects %s', async (endpoint, message) => {
  expect(await probe(endpoint, {})).toMatchObject({ status: 501, text: `${JSON.stringify({ message })}\n` });
});

const FILTERED = new Map(
  casesOf('honoured')
    .filter(([, { location }]) => location === 'filter')
    .map(([, field]) => [field.endpoint, field]),
);

test.each([...FILTERED])('%s rejects an unknown filter', async (endpoint, { request }) => {
  const { text } = await probe(endpoint, { ...request(undefined), filter: { colour: 'red' } });
  expect(text).toContain("invalid filter 'colour'");
});

test('a rejected field is found in any case and in any item, before the engine is called', async () => {
  const body = { Image: 'busybox', hostconfig: { MOUNTS: [null, { type: 'npipe' }] } };
  const { text, calls } = await probe('POST /containers/create', { body });
  expect(text).toContain('HostConfig.Mounts[].Type=npipe is not supported');
  expect(calls).toEqual([]);
});

test('noprune does not reach the engine, and is not listed as honoured', async () => {
  const endpoint = 'DELETE /images/{name*}';
  expect(rowsOf(endpoint).find(({ names }) => names.includes('noprune'))?.status).toBe('differs');
  const { status, calls } = await probe(endpoint, { query: { noprune: '1' } });
  expect(status).toBe(200);
  expect(calls).toEqual((await probe(endpoint, {})).calls);
});

test('a struct of zero values is not set', async () => {
  const body = { TaskDefaults: { LogDriver: { Name: '', Options: null } } };
  expect((await probe('POST /swarm/update', { body })).status).toBe(200);
});

test('the output of inspect is accepted as a request', async () => {
  const inspect = async (endpoint: string): Promise<Record<string, object>> =>
    JSON.parse((await probe(endpoint, {})).text) as Record<string, object>;
  const { Config, HostConfig } = await inspect('GET /containers/{name}/json');
  const requests = {
    'POST /containers/create': { ...Config, HostConfig },
    'POST /containers/{name}/update': HostConfig,
    'POST /networks/create': { ...(await inspect('GET /networks/{id}')), Name: 'new' },
    'POST /volumes/create': await inspect('GET /volumes/{name}'),
    'POST /services/{id}/update': (await inspect('GET /services/{id}'))['Spec'],
    'POST /swarm/update': (await inspect('GET /swarm'))['Spec'],
  };
  for (const [endpoint, body] of Object.entries(requests)) {
    const { status, text } = await probe(endpoint, { body });
    expect(status < 400 ? 'accepted' : `${endpoint}: ${text}`).toBe('accepted');
  }
});

test.each([
  ['securityopt', 'label=disable'],
  ['isolation', 'process'],
  ['isolation', 'hyperv'],
])('rejects the Windows-only build option %s=%s', async (name, value) => {
  const { text } = await probe('POST /build', { query: { [name]: value } });
  expect(text).toContain('it requires Windows');
});
