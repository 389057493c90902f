import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';

import {
  CONTROL,
  FRONTEND,
  GRPC,
  GrpcClient,
  GrpcError,
  HISTORY,
  HISTORY_EVENT,
  SESSION,
  unaryMethod,
  sendFiles,
  serveGrpc,
  type Exporter,
  type GrpcMethod,
} from '@skep/buildkit';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { Harness } from '../testing/harness.ts';
import { solveWarnings } from './solve-checks.ts';

/** An image that exists in the fake engine. */
const IMAGE_ID = 'sha256:1';
const GATEWAY_SERVICE = '/moby.buildkit.v1.frontend.LLBBridge';
const CONTROL_SERVICE = '/moby.buildkit.v1.Control';

/** Tests the call sequences of clients. The integration tests cover real builds with the real plugins. */
describe('BuildKit API', () => {
  let harness: Harness;
  let directory: string;
  const open: Duplex[] = [];

  beforeEach(async () => {
    harness = await Harness.start();
    harness.engine.builds.imageId = IMAGE_ID;
    directory = await mkdtemp(join(tmpdir(), 'skep-buildkit-'));
    await mkdir(join(directory, 'context'));
    await writeFile(join(directory, 'context/Dockerfile'), 'FROM scratch\nCOPY a /\n');
  });

  afterEach(async () => {
    open.splice(0).forEach((socket) => socket.destroy());
    await harness.stop();
    await rm(directory, { recursive: true, force: true });
  });

  async function upgraded(path: string, headers: Record<string, string> = {}): Promise<Duplex> {
    const upgradeRequest = request({
      socketPath: harness.socketPath,
      path,
      method: 'POST',
      headers: { host: '', connection: 'Upgrade', upgrade: 'h2c', ...headers },
    });
    upgradeRequest.end();
    const [response, socket, head] = (await once(upgradeRequest, 'upgrade')) as [
      { statusCode: number; headers: object },
      Duplex,
      Buffer,
    ];
    socket.unshift(head);
    expect(response).toMatchObject({ statusCode: 101, headers: { upgrade: 'h2c', connection: 'Upgrade' } });
    open.push(socket);
    return socket;
  }

  const sendContext: GrpcMethod = (call) =>
    sendFiles({ ...call, end: () => undefined }, join(directory, 'context'));

  async function openSession(methods: Readonly<Record<string, GrpcMethod>> = {}): Promise<string> {
    const id = randomUUID();
    const socket = await upgraded('/session', { 'x-docker-expose-session-uuid': id });
    serveGrpc(
      socket,
      new Map(Object.entries({ '/moby.filesync.v1.FileSync/DiffCopy': sendContext, ...methods })),
    );
    return id;
  }

  /** Builds as buildx does: sends an empty Control.Solve, then drives the build through the gateway API. */
  async function build(
    client: GrpcClient,
    spec: {
      readonly session: string;
      readonly options?: Record<string, string>;
      readonly exporters?: readonly Exporter[];
    },
  ): Promise<Readonly<Record<string, string>>> {
    const ref = randomUUID();
    const metadata = { 'buildkit-controlapi-buildid': [ref] };
    const { session, options = {}, exporters = [{ type: 'moby', attrs: { name: 'app,app:2' } }] } = spec;
    const callGateway = async (method: string, message: Uint8Array): Promise<Uint8Array> =>
      client.unary(`${GATEWAY_SERVICE}/${method}`, message, { metadata });
    const solved = client.unary(
      `${CONTROL_SERVICE}/Solve`,
      CONTROL.solveRequest.encode({ ref, session, exporters }),
    );
    solved.catch(() => undefined);
    try {
      const solve = FRONTEND.solve.encode({ frontend: 'dockerfile.v0', options });
      const { result } = FRONTEND.solveResponse.decode(await callGateway('Solve', solve));
      await callGateway('Return', FRONTEND.return.encode({ result: { ref: null, metadata: {}, ...result } }));
    } catch (error) {
      const { code, message } = error as GrpcError;
      await callGateway('Return', FRONTEND.return.encode({ error: { code, message, details: [] } }));
    }
    return CONTROL.solveResponse.decode(await solved).exporterResponse;
  }

  test('accepts a session that arrives last, tags the image and returns its names', async () => {
    const client = new GrpcClient(await upgraded('/grpc'));
    const id = randomUUID();
    const building = build(client, { session: id, options: { 'build-arg:A': '1' } });
    const socket = await upgraded('/session', { 'x-docker-expose-session-uuid': id });
    serveGrpc(socket, new Map([['/moby.filesync.v1.FileSync/DiffCopy', sendContext]]));
    expect(await building).toEqual({
      'containerimage.digest': IMAGE_ID,
      'containerimage.config.digest': IMAGE_ID,
      'image.name': 'docker.io/library/app:latest,docker.io/library/app:2',
    });
    expect(harness.engine.builds.requests[0]).toMatchObject({ buildArgs: { A: '1' }, isFiltered: true });
  });

  test('reports a failed build to the client, whose Return call fails the solve', async () => {
    const client = new GrpcClient(await upgraded('/grpc'));
    const session = await openSession();
    await expect(build(client, { session, options: { target: 'broken' } })).rejects.toMatchObject({
      code: GRPC.unknown,
      message: 'it broke',
    });
  });

  test('streams progress from the start until the build ends', async () => {
    const client = new GrpcClient(await upgraded('/grpc'));
    const [session, ref] = [await openSession(), randomUUID()];
    const names = new Set<string>();
    const watching = (async () => {
      const call = client.open(`${CONTROL_SERVICE}/Status`);
      await call.send(CONTROL.statusRequest.encode({ ref }));
      for await (const message of call.messages) {
        CONTROL.statusResponse.decode(message).vertexes.forEach(({ name }) => names.add(name));
      }
    })();
    const solve = { ref, session, frontend: 'dockerfile.v0', exporters: [{ type: 'moby', attrs: {} }] };
    await client.unary(`${CONTROL_SERVICE}/Solve`, CONTROL.solveRequest.encode(solve));
    await watching;
    expect([...names]).toEqual(
      expect.arrayContaining([
        '[internal] load build definition from Dockerfile',
        '[internal] load build context',
        'exporting to image',
      ]),
    );
  });

  test('fetches secrets and credentials from the client, and returns undefined for missing ones', async () => {
    const client = new GrpcClient(await upgraded('/grpc'));
    const session = await openSession({
      '/moby.buildkit.secrets.v1.Secrets/GetSecret': unaryMethod(
        SESSION.idRequest,
        SESSION.secret,
        ({ id }) => {
          if (id !== 'known') {
            throw new GrpcError(GRPC.notFound, 'no');
          }
          return { data: Buffer.from('hush') };
        },
      ),
      '/moby.filesync.v1.Auth/Credentials': unaryMethod(
        SESSION.hostRequest,
        SESSION.credentials,
        ({ host }) => ({
          username: host === 'registry-1.docker.io' ? 'ada' : '',
          secret: 'word',
        }),
      ),
    });
    let fetched: unknown;
    harness.engine.builds.onBuild = async ({ secret, sshAgent, credentials }) => {
      fetched = await Promise.all([
        secret?.('known').then(String),
        secret?.('unknown'),
        sshAgent?.('default'),
        credentials?.('docker.io', 'docker.io/library/app'),
        credentials?.('registry.lan', 'registry.lan/app'),
      ]);
    };
    await build(client, { session });
    expect(fetched).toEqual([
      'hush',
      undefined,
      undefined,
      { username: 'ada', password: 'word' },
      { identityToken: 'word' },
    ]);
  });

  test('cancels the build when the client disconnects', async () => {
    const client = new GrpcClient(await upgraded('/grpc'));
    const session = await openSession();
    const stopped = new Promise((resolve) => {
      harness.engine.builds.onBuild = ({ signal }) =>
        new Promise((_resolve, reject) => {
          signal?.addEventListener('abort', () => {
            resolve(true);
            reject(signal.reason as Error);
          });
          client.close();
        });
    });
    await expect(build(client, { session })).rejects.toThrow();
    expect(await stopped).toBe(true);
  });

  test.each(['/grpc', '/session'])('%s closes when the client closes its sending side', async (path) => {
    const socket = await upgraded(path, { 'x-docker-expose-session-uuid': randomUUID() });
    await once(socket.end().resume(), 'close');
    expect(socket.readableEnded).toBe(true);
  });

  test.each([
    [{ entitlements: ['device'] }, '--allow device'],
    [{ cache: { exports: [{ type: 's3', attrs: {} }], imports: [] } }, '--cache-to type=s3'],
    [{ definition: { def: [Buffer.from('x')], metadata: {} } }, 'Definition'],
    [{ sourcePolicy: { rules: [Buffer.from('x')] } }, 'SourcePolicy'],
    [{ enableSessionExporter: true }, 'EnableSessionExporter'],
    [{ compatibilityVersion: 10 }, 'CompatibilityVersion'],
  ])('both Solve calls reject %j by name', async (fields, name) => {
    const client = new GrpcClient(await upgraded('/grpc'));
    const solve = CONTROL.solveRequest.encode({ ref: 'r', ...fields });
    await expect(client.unary(`${CONTROL_SERVICE}/Solve`, solve)).rejects.toThrow(name);
    const metadata = { 'buildkit-controlapi-buildid': ['r'] };
    await expect(client.unary(`${GATEWAY_SERVICE}/Solve`, new Uint8Array(), { metadata })).rejects.toThrow(
      name,
    );
  });

  test.each([
    [{ sourcePolicySession: 'id' }, /not enforced/],
    [{ sourcePolicySession: 'id', frontendAttrs: { context: 'http://buildkit-session/1' } }, /^$/],
    [{ cache: { exports: [], imports: [{ type: 'gha', attrs: {} }] } }, /type=gha/],
  ])('the warnings for %j match %s', (fields, warning) => {
    expect(solveWarnings(CONTROL.solveRequest.decode(CONTROL.solveRequest.encode(fields))).join()).toMatch(
      warning,
    );
  });

  test('a remote source offers no policy file, and reading a bake file from it fails', async () => {
    const client = new GrpcClient(await upgraded('/grpc'));
    const solved = client.unary(
      `${CONTROL_SERVICE}/Solve`,
      CONTROL.solveRequest.encode({ ref: 'r', internal: true }),
    );
    const callGateway = (method: string, message: Uint8Array): Promise<Uint8Array> =>
      client.unary(`${GATEWAY_SERVICE}/${method}`, message, {
        metadata: { 'buildkit-controlapi-buildid': ['r'] },
      });
    const def = [
      FRONTEND.step.encode({ source: { identifier: 'git://git.test/app' } }),
      FRONTEND.step.encode({}),
    ];
    await callGateway('Solve', FRONTEND.solve.encode({ definition: { def, metadata: {} } }));
    const stat = (path: string): Promise<unknown> =>
      callGateway('StatFile', FRONTEND.statFile.encode({ path }));
    await expect(stat('Dockerfile.rego')).rejects.toMatchObject({ code: GRPC.notFound });
    await Promise.all(
      [solved, stat('docker-bake.hcl')].map((call) => expect(call).rejects.toThrow('use a local copy')),
    );
  });

  test('DiskUsage leaves out records that were used within the age limit', async () => {
    const client = new GrpcClient(await upgraded('/grpc'));
    const count = async (ageLimit: number): Promise<number> =>
      CONTROL.usage.decode(
        await client.unary(`${CONTROL_SERVICE}/DiskUsage`, CONTROL.usageFilter.encode({ ageLimit })),
      ).records.length;
    expect([await count(1e9), await count(9e18)]).toEqual([1, 0]);
  });

  test('a history listener gets the existing records and then the changes', async () => {
    const client = new GrpcClient(await upgraded('/grpc'));
    const session = await openSession();
    await build(client, { session });
    const call = client.open(`${CONTROL_SERVICE}/ListenBuildHistory`);
    await call.send(HISTORY.request.encode({}));
    const messages = call.messages[Symbol.asyncIterator]();
    const next = async (): Promise<unknown> => HISTORY.event.decode((await messages.next()).value as Buffer);
    expect(await next()).toMatchObject({ type: HISTORY_EVENT.completed, record: { error: null } });
    await expect(build(client, { session, options: { target: 'broken' } })).rejects.toThrow('it broke');
    expect(await next()).toMatchObject({ type: HISTORY_EVENT.started });
    expect(await next()).toMatchObject({ record: { error: { message: 'it broke' } } });
  });

  test('rejects unknown methods and invalid sessions, and does not advertise a snapshotter', async () => {
    const client = new GrpcClient(await upgraded('/grpc'));
    await expect(client.unary(`${CONTROL_SERVICE}/NoSuchMethod`, new Uint8Array())).rejects.toMatchObject({
      code: GRPC.unimplemented,
    });
    const workers = CONTROL.workers.decode(
      await client.unary(`${CONTROL_SERVICE}/ListWorkers`, new Uint8Array()),
    );
    // With this label, clients would request features of the containerd image store.
    expect(Object.keys(workers.workers[0]?.labels ?? {})).not.toContain(
      'org.mobyproject.buildkit.worker.snapshotter',
    );
    const plain = await harness.call('POST', '/session');
    expect(plain).toMatchObject({ status: 400, json: { message: expect.stringMatching(/uuid is missing/) } });
  });
});
