import { X509Certificate, generateKeyPairSync, hash } from 'node:crypto';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { ENDPOINTS, SOCKETS, type Client, type Endpoint } from '@skep/contract';
import { until } from '@skep/kernel/testing';

import { ProjectFixture } from './project-fixture.ts';

const fixture = new ProjectFixture();
const params = { stack: 'shop' };
const SOURCE = 'services: {web: {image: app}}';
const REFS: Readonly<Record<string, string>> = {
  ...params,
  service: 'shop_web',
  node: 'one',
  project: 'default',
};
const fill = (path: string): string => path.replaceAll(/:(\w+)/g, (_, name: string) => REFS[name] ?? 'x');
const services = (): string[] =>
  fixture.cluster.store
    .view()
    .list('service')
    .flatMap(({ spec, pendingDelete }) => (pendingDelete === true ? [] : spec.name));

let headers: Record<string, string>;
let ci: Client;

beforeAll(async () => {
  await fixture.start([]);
  const body = { name: 'ci', role: 'deployer', ...params, days: 1 };
  headers = { authorization: `Bearer ${(await fixture.root().call('createToken', { body })).token}` };
  ci = fixture.follower.client(headers);
  await ci.call('deployStack', { params, body: { source: SOURCE } });
});

afterAll(() => fixture.stop());

test('is denied every endpoint that does not build, deploy or watch', async () => {
  const admitted: string[] = [];
  for (const [name, { access, method, path, example }] of Object.entries<Endpoint>(ENDPOINTS)) {
    const request = { headers, body: method === 'GET' ? undefined : example };
    const response =
      access === 'public'
        ? undefined
        : await fixture.follower.request(method, `/api/v1${fill(path)}`, request);
    if (
      response !== undefined &&
      !(response.status === 403 && response.text.includes('limited to deploying'))
    ) {
      admitted.push(name);
    }
  }
  const expected = `buildImage uploadImage listBuilds readBuildLog cancelBuild
    createPlan planStack deployStack planStackGit deployStackGit syncStackGit lookAtStackGit getStackSource exportStack
    listTemplateRepositories listStacks getStack listStackRevisions getStackGit getStackGitSync listDeployments
    getDeployment getServiceResult
    listServices getService exportService listServiceRevisions getRollout getSchedule listTasks getTask
    getTaskProbes listEndedTasks getLogs listEvents listDomains listNetworks getNetwork listSecrets getSecret listConfigs
    getConfig getMe listProjects listTokens removeToken listDockerCertificates createDockerCertificate
    removeDockerCertificate`;
  expect(admitted.sort()).toEqual(expected.split(/\s+/).sort());
  expect((await fixture.follower.request('GET', '/metrics', { headers })).status).toBe(403);
});

test('opens only the WebSocket for logs', async () => {
  const opened: string[] = [];
  for (const [name, { path }] of Object.entries(SOCKETS)) {
    const socket = fixture.follower.socket(fill(path), headers, name === 'stream' ? 'console.v1' : undefined);
    socket.ws.once('open', () => opened.push(name));
    await until(`${name} responds`, () => socket.refusal !== undefined || opened.includes(name));
    socket.ws.terminate();
  }
  expect(opened).toEqual(['logs']);
});

test.each([
  '',
  'services: {}',
  'services:\nnetworks: {a: {}}',
  'services: {web: {image: app, profiles: [off]}}',
])('cannot remove the stack by deploying %j', async (source) => {
  await ci.call('deployStack', { params, body: { source: SOURCE } });
  await expect(ci.call('deployStack', { params, body: { source, prune: true } })).rejects.toThrow();
  expect(services()).toContain('shop_web');
});

test('its client certificate has no permission for the Docker API to read the cluster or remove services', async () => {
  await fixture.root().call('patchDockerListener', { body: { isEnabled: true } });
  const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const publicKeyPem = publicKey.export({ type: 'spki', format: 'pem' }).toString();
  const { certificatePem } = await ci.call('createDockerCertificate', {
    body: { name: 'docker', project: 'default', role: 'viewer', days: 1, publicKeyPem },
  });
  const sha256 = hash('sha256', new X509Certificate(certificatePem).raw);
  const docker = fixture.leader.local({ authorization: `Certificate ${sha256}`, 'x-skep-from': '192.0.2.7' });
  const { allPermissions = [] } = await docker.call('getMe');
  expect(allPermissions.filter((name) => /^(?:cluster|node)\.|\.write$/.test(name))).toEqual([]);
  for (const request of [
    () => docker.call('listNodes'),
    () => docker.call('removeService', { params: { service: 'shop_web' } }),
    () => docker.call('removeStack', { params }),
  ]) {
    await expect(request()).rejects.toMatchObject({ code: 'permission_denied' });
  }
});

test('gets neither the events nor the volumes of a removed stack whose name starts like its own', async () => {
  const root = fixture.root();
  const sourceOf = (service: string, volume: string): string =>
    `services: {${service}: {image: app, volumes: ["${volume}:/data"]}}\nvolumes: {${volume}: {}}`;
  const deploy = (source: string): Promise<unknown> => ci.call('deployStack', { params, body: { source } });
  const addVolume = (name: string, service: string): void => {
    fixture.cluster.commit((tx) => {
      tx.create('volume', {
        id: `one/${name}`,
        name,
        nodeId: 'one',
        nodeName: 'one',
        users: [{ service, slot: 1 }],
      });
      for (const target of [
        { kind: 'volume', name },
        { kind: 'task', name: service },
      ]) {
        tx.record({
          type: 'event',
          action: 'planted',
          atMs: tx.nowMs,
          severity: 'info',
          message: '',
          target,
        });
      }
    });
  };
  await root.call('deployStack', { params: { stack: 'shop_api' }, body: { source: sourceOf('db', 'data') } });
  addVolume('shop_api_data', 'shop_api_db');
  await root.call('removeStack', { params: { stack: 'shop_api' } });
  fixture.cluster.commit((tx) =>
    tx.find('service', 'name', 'shop_api_db').forEach(({ id }) => tx.remove('service', id)),
  );
  await deploy(sourceOf('my_db', 'my_data'));
  addVolume('shop_my_data', 'shop_my_db');
  const names = async (): Promise<unknown[]> =>
    (await ci.call('listEvents', { query: { action: ['planted'] } })).items.map(({ target }) => target.name);

  expect(await names()).toEqual(['shop_my_db', 'shop_my_data']);
  await expect(deploy(sourceOf('web', 'api_data'))).rejects.toThrow('cannot add volume shop_api_data');
  // The name of the former service is no evidence either.
  await deploy(`services: {api_db: {image: app}, my_db: {image: app}}`);
  await expect(deploy(sourceOf('api_db', 'api_data'))).rejects.toThrow('cannot add volume shop_api_data');
  expect(await names()).toEqual(['shop_my_db', 'shop_my_data']);
  await deploy(sourceOf('web', 'my_data'));
});
