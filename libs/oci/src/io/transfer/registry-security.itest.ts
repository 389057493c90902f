import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { unwrap } from '@skep/kernel';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { parseReference, type ImageReference } from '../../core/reference.ts';
import { makeCertificates, type TestCertificates } from '../../testing/certificates.ts';
import { FaultProxy } from '../../testing/fault-proxy.ts';
import { buildArchive, buildImage } from '../../testing/image-builder.ts';
import {
  startRegistry,
  type RegistryProcess,
  type RegistryProcessOptions,
} from '../../testing/registry-process.ts';
import { readCopy, skopeo } from '../../testing/skopeo.ts';
import { startTokenService, type TokenService } from '../../testing/token-service.ts';
import type { Credentials } from '../registry/registry-auth.ts';
import { RegistryClient } from '../registry/registry-client.ts';
import type { RegistryConfig } from '../registry/registry-config.ts';
import { checkRegistryLogin } from '../registry/registry-login.ts';
import { ImageStore } from '../store/image-store.ts';
import { loadImages } from './load-images.ts';
import { pullImage } from './pull-image.ts';
import { pushImage } from './push-image.ts';

/* TLS verification and authentication against Debian's registry. skopeo cross-checks the results. */

const platform = { os: 'linux', architecture: 'amd64' };
const account: Credentials = { username: 'bee', password: 'hush-hush' };
const image = buildImage({ layers: [[{ path: 'file', type: 'file', content: 'trusted\n' }]] });

let root: string;
let certificates: TestCertificates;
const registries: RegistryProcess[] = [];

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'skep-oci-'));
  certificates = makeCertificates(root, 'registry');
});

afterEach(async () => {
  await Promise.all(registries.splice(0).map((registry) => registry.stop()));
});

afterAll(async () => {
  await rm(root, { recursive: true, force: true });
});

async function start(options: Omit<RegistryProcessOptions, 'directory'>): Promise<RegistryProcess> {
  const registry = await startRegistry({ directory: await mkdtemp(join(root, 'registry-')), ...options });
  registries.push(registry);
  return registry;
}

async function withClient<T>(
  name: string,
  options: { config?: RegistryConfig; credentials?: Credentials },
  work: (parts: { target: ImageReference; client: RegistryClient; store: ImageStore }) => Promise<T>,
): Promise<T> {
  const target = unwrap(parseReference(name));
  const client = new RegistryClient(target, options.config, options.credentials);
  const store = await ImageStore.open(await mkdtemp(join(root, 'store-')));
  try {
    return await work({ target, client, store });
  } finally {
    await client.close();
    await store.close();
  }
}

/** Pushes the image and returns its digest. `siblings` are recorded as repositories that already have it. */
function push(
  name: string,
  options: { config?: RegistryConfig; credentials?: Credentials },
  siblings: readonly string[] = [],
): Promise<string> {
  return withClient(name, options, async ({ target, client, store }) => {
    const archive = Readable.from([buildArchive(image, [name])]);
    await loadImages({ store, archive, scratchRoot: root, platform });
    for (const sibling of siblings) {
      await store.tag(image.imageId, `${sibling}@${image.manifestDigest}`);
    }
    return (await pushImage({ image: store.get(name), reference: target, client, store })).digest;
  });
}

function pull(
  name: string,
  options: { config?: RegistryConfig; credentials?: Credentials },
): Promise<string> {
  return withClient(name, options, async ({ target, client, store }) => {
    return (await pullImage({ reference: target, platform, client, store })).image.id;
  });
}

/** Returns a non-loopback address for the registry, because 127.0.0.1 is always allowed without TLS. */
function secureDomain({ domain }: RegistryProcess): string {
  return domain.replace('127.0.0.1', '0.0.0.0');
}

function trusting(domain: string, { authorityFile }: TestCertificates): { config: RegistryConfig } {
  return { config: { certificateAuthorities: { [domain]: readFileSync(authorityFile, 'utf8') } } };
}

test('verifies the certificate against the configured CA, unless the registry is insecure', async () => {
  const domain = secureDomain(await start({ tls: certificates }));
  const name = `${domain}/tls/app:1`;
  await expect(push(name, {})).rejects.toMatchObject({
    code: 'unavailable',
    message: expect.stringMatching(/cannot reach the registry .*(unable to verify|self.signed|certificate)/),
  });
  const stranger = makeCertificates(root, 'stranger');
  await expect(push(name, trusting(domain, stranger))).rejects.toMatchObject({ code: 'unavailable' });
  expect(await push(name, trusting(domain, certificates))).toBe(image.manifestDigest);
  expect(await pull(name, trusting(domain, certificates))).toBe(image.imageId);
  expect(await pull(name, { config: { insecureRegistries: [domain] } })).toBe(image.imageId);
  expect(await pull(name, { config: { insecureRegistries: ['0.0.0.0/32'] } })).toBe(image.imageId);
  // skopeo reads the CA from a directory, and trusts the same certificate.
  const authorities = join(root, 'authorities');
  await mkdir(authorities);
  await copyFile(certificates.authorityFile, join(authorities, 'ca.crt'));
  const inspected = await skopeo('inspect', `--cert-dir=${authorities}`, `docker://${name}`);
  expect(JSON.parse(inspected)).toMatchObject({ Digest: image.manifestDigest });
});

test('trusts a system CA only after trustSystemCas', async () => {
  const name = `${secureDomain(await start({ tls: certificates }))}/none:1`;
  const program = `
    import { trustSystemCas } from '@skep/io/system-cas';
    import { RegistryClient, parseReference } from '${new URL('../../index.ts', import.meta.url).href}';
    if (process.argv[1] === 'believe') trustSystemCas();
    const client = new RegistryClient(parseReference('${name}').value);
    await client.getManifest('1').catch((error) => console.log(error.message));
    await client.close();`;
  const env = {
    PATH: process.env['PATH'],
    SSL_CERT_FILE: certificates.authorityFile,
    SSL_CERT_DIR: join(root, 'none'),
  };
  const runProgram = async (...args: readonly string[]): Promise<string> =>
    (await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program, ...args], { env }))
      .stdout;
  expect(await runProgram('believe')).toContain('MANIFEST_UNKNOWN');
  expect(await runProgram()).toMatch(/unable to verify|self.signed/);
});

test('accepts any certificate or plain HTTP from an insecure registry', async () => {
  const [encrypted, plain] = [await start({ tls: certificates }), await start({})];
  for (const domain of [secureDomain(encrypted), secureDomain(plain)]) {
    const insecure = { config: { insecureRegistries: [domain] } };
    expect(await push(`${domain}/any/app:1`, insecure)).toBe(image.manifestDigest);
  }
  await expect(pull(`${secureDomain(plain)}/any/app:1`, {})).rejects.toMatchObject({ code: 'unavailable' });
});

test("applies the TLS settings of a mirror's own host, not those of the registry", async () => {
  const mirror = secureDomain(await start({ tls: certificates }));
  await push(`${mirror}/mirrored/app:1`, trusting(mirror, certificates));
  const absent = '0.0.0.0:1';
  const mirrors = { [absent]: [`https://${mirror}`] };
  const name = `${absent}/mirrored/app:1`;
  const { config } = trusting(mirror, certificates);
  expect(await pull(name, { config: { ...config, mirrors } })).toBe(image.imageId);
  expect(await pull(name, { config: { insecureRegistries: [mirror], mirrors } })).toBe(image.imageId);
  for (const useless of [trusting(absent, certificates).config, { insecureRegistries: [absent] }]) {
    await expect(pull(name, { config: { ...useless, mirrors } })).rejects.toMatchObject({
      code: 'unavailable',
    });
  }
});

const TOKEN_NAMES = { service: 'skep-registry', issuer: 'skep-issuer' };

/** Starts a token service with one account. */
function startTokens(isPermitted?: (scope: string) => boolean): Promise<TokenService> {
  return startTokenService({
    ...TOKEN_NAMES,
    ...certificates,
    username: 'bee',
    password: 'hush-hush',
    ...(isPermitted === undefined ? {} : { isPermitted }),
  });
}

/** Returns the registry settings for a token service. */
function tokenAuthentication({ realm }: TokenService) {
  return { ...TOKEN_NAMES, realm, certificateFile: certificates.certificateFile };
}

test('pushes, mounts and pulls with tokens, and fails without valid credentials', async () => {
  const tokens = await startTokens();
  try {
    const { domain } = await start({ token: tokenAuthentication(tokens) });
    const [first, second] = [`${domain}/team/first:1`, `${domain}/team/second:1`];
    await expect(push(first, {})).rejects.toMatchObject({ code: 'permission_denied' });
    await expect(push(first, { credentials: { ...account, password: 'wrong' } })).rejects.toMatchObject({
      code: 'permission_denied',
    });
    tokens.requests.length = 0;
    expect(await push(first, { credentials: account })).toBe(image.manifestDigest);
    expect(await push(second, { credentials: account }, [`${domain}/team/first`])).toBe(image.manifestDigest);
    expect(await pull(second, { credentials: account })).toBe(image.imageId);
    await expect(pull(second, {})).rejects.toMatchObject({ code: 'permission_denied' });
    const scopes = tokens.requests
      .filter(({ account: options }) => options === 'bee')
      .map((each) => each.scopes);
    // The mount requested both repositories in one token.
    expect(scopes.map((each) => [...each].sort())).toContainEqual([
      'repository:team/first:pull',
      expect.stringMatching(/^repository:team\/second:(pull,push|push,pull)$/),
    ]);
    const directory = join(root, 'by-token');
    const creds = ['--src-tls-verify=false', '--src-creds', 'bee:hush-hush'];
    await skopeo('copy', ...creds, `docker://${second}`, `dir:${directory}`);
    expect((await readCopy(directory)).manifest.config.digest).toBe(image.imageId);
  } finally {
    tokens.stop();
  }
});

test('pushes without access to the mount source, and logs in despite a bogus challenge scope', async () => {
  const tokens = await startTokens((scope) => scope.startsWith('repository:team/'));
  const { domain } = await start({ token: tokenAuthentication(tokens) });
  const front = await FaultProxy.start(domain);
  // Some registries challenge `/v2/` with a scope that no account has.
  front.inject = ({ url, headers }, response) => {
    if (url !== '/v2/' || headers.authorization !== undefined) {
      return 'pass';
    }
    const scope = 'repository:user/image:pull';
    const challenge = `Bearer realm="${tokens.realm}",service="${TOKEN_NAMES.service}",scope="${scope}"`;
    response.writeHead(401, { 'www-authenticate': challenge }).end();
    return 'answered';
  };
  try {
    const name = `${front.domain}/team/app:1`;
    expect(await push(name, { credentials: account }, [`${front.domain}/vendor/base`])).toBe(
      image.manifestDigest,
    );
    expect(front.requests.filter((line) => line.includes('from=vendor'))).not.toEqual([]);
    expect(await pull(name, { credentials: account })).toBe(image.imageId);
    await checkRegistryLogin(front.domain, {}, account);
    expect(tokens.requests.at(-1)).toEqual({ account: 'bee', scopes: [] });
    await expect(
      checkRegistryLogin(front.domain, {}, { ...account, password: 'wrong' }),
    ).rejects.toMatchObject({ code: 'unauthenticated' });
  } finally {
    front.stop();
    tokens.stop();
  }
});

test('pushes with credentials an image that skopeo can read only with them', async () => {
  const htpasswdFile = join(root, 'htpasswd');
  await writeFile(htpasswdFile, 'bee:$2b$05$abcdefghijklmnopqrstuu4uoW5CdSDmY8cLkib7pLDRBlvRVo8Pe\n');
  const { domain } = await start({ htpasswdFile, tls: certificates });
  const name = `${domain}/guarded/app:1`;
  expect(await push(name, { credentials: account })).toBe(image.manifestDigest);
  const inspectArgs = ['inspect', '--tls-verify=false', '--format', '{{.Digest}}'];
  expect((await skopeo(...inspectArgs, '--creds', 'bee:hush-hush', `docker://${name}`)).trim()).toBe(
    image.manifestDigest,
  );
  await expect(skopeo(...inspectArgs, `docker://${name}`)).rejects.toThrow(
    /authentication required|unauthorized/,
  );
});

test('reaches a dual-stack registry over the working family when connections are slow', async () => {
  const program = fileURLToPath(new URL('../../testing/slow-network.ts', import.meta.url));
  const namespaces = ['--net', '--mount', '--propagation', 'private'];
  const { stdout } = await promisify(execFile)('unshare', [...namespaces, process.execPath, program, root]);
  // This error proves that the registry was reached.
  expect(stdout).toContain('MANIFEST_UNKNOWN');
});
