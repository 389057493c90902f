import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@skep/kernel/testing';
import { findDebianClient } from '@skep/lab/clients';
import { MEDIA_TYPES } from '@skep/oci';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { SwarmdFixture, hasDockerCli } from '../testing/swarmd-fixture.ts';

/** Address of the uplink in swarmd's namespace. It is not a loopback address, so TLS is verified. */
const ADDRESS = '10.99.0.1';
const TLS_REGISTRY = `${ADDRESS}:5443`;
const DOWN_REGISTRY = `${ADDRESS}:5999`;

/** Creates a CA and a registry certificate signed by it. */
function createCertificates(root: string): { caFile: string; certificate: string; key: string } {
  const [caFile, caKey, certificate, key] = ['ca.crt', 'ca.key', 'server.crt', 'server.key'].map((name) =>
    join(root, name),
  ) as [string, string, string, string];
  const ec = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '2'];
  const openssl = (...args: string[]): Buffer => execFileSync('openssl', args, { stdio: 'pipe' });
  openssl('req', '-x509', ...ec, '-subj', '/CN=authority', '-keyout', caKey, '-out', caFile);
  openssl(
    ...['req', '-x509', ...ec, '-subj', '/CN=registry', '-addext', `subjectAltName=IP:${ADDRESS}`],
    ...['-addext', 'basicConstraints=critical,CA:FALSE', '-CA', caFile, '-CAkey', caKey],
    ...['-keyout', key, '-out', certificate],
  );
  return { caFile, certificate, key };
}

/** Tests registry configuration: CA certificates in `certs.d`, and mirrors set by flags. Needs root. */
describe.skipIf(!hasDockerCli())('docker CLI with registries', () => {
  let host: SwarmdFixture;
  let registry: ReturnType<SwarmdFixture['inNamespaces']>;
  let caFile: string;

  beforeAll(async () => {
    host = await SwarmdFixture.start((root) => [
      `--registry-certs=${join(root, 'certs.d')}`,
      `--registry-mirror=https://${TLS_REGISTRY}`,
      `--registry-mirror=${DOWN_REGISTRY}=https://${TLS_REGISTRY}`,
    ]);
    const certificates = createCertificates(host.root);
    caFile = certificates.caFile;
    const config = join(host.root, 'registry.yml');
    writeFileSync(
      config,
      [
        'version: 0.1',
        `storage: { filesystem: { rootdirectory: ${join(host.root, 'registry')} } }`,
        `http: { addr: "${TLS_REGISTRY}", tls: { certificate: ${certificates.certificate}, key: ${certificates.key} } }`,
      ].join('\n'),
    );
    registry = host.inNamespaces('docker-registry', ['serve', config]);
    await until(() => registry.output().includes('listening on'));
  });

  afterAll(async () => {
    await registry.stop();
    await host.stop();
  });

  test("verifies the registry's certificate, and trusts a CA as soon as its file exists", async () => {
    await host.ok('tag', 'busybox', `${TLS_REGISTRY}/team/box:1`);
    const refused = await host.docker(['push', `${TLS_REGISTRY}/team/box:1`]);
    expect(refused.code).toBe(1);
    expect(refused.stderr).toMatch(/unable to verify|self.signed certificate/);
    mkdirSync(join(host.root, 'certs.d', TLS_REGISTRY), { recursive: true });
    copyFileSync(caFile, join(host.root, 'certs.d', TLS_REGISTRY, 'ca.crt'));
    expect(await host.ok('push', `${TLS_REGISTRY}/team/box:1`)).toMatch(
      /1: digest: sha256:[0-9a-f]{64} size: \d+/,
    );
    const remote = JSON.parse(await host.get(`/distribution/${TLS_REGISTRY}/team/box:1/json`)) as object;
    expect(remote).toMatchObject({
      Platforms: [{ os: 'linux', architecture: expect.any(String) as string }],
    });
    await host.ok('rmi', `${TLS_REGISTRY}/team/box:1`);
    expect(await host.ok('pull', `${TLS_REGISTRY}/team/box:1`)).toContain('Status: Downloaded newer image');
  });

  test('pulls through the mirror of Docker Hub or of another registry', async () => {
    for (const name of ['library/mirrored:1', 'team/mirrored:1']) {
      await host.ok('tag', 'busybox', `${TLS_REGISTRY}/${name}`);
      await host.ok('push', `${TLS_REGISTRY}/${name}`);
      await host.ok('rmi', `${TLS_REGISTRY}/${name}`);
    }
    expect(await host.ok('pull', 'mirrored:1')).toContain('docker.io/library/mirrored:1');
    expect(await host.ok('run', '--rm', '--network', 'none', 'mirrored:1', 'echo', 'up')).toBe('up');
    expect(await host.ok('pull', `${DOWN_REGISTRY}/team/mirrored:1`)).toContain(
      `${DOWN_REGISTRY}/team/mirrored:1`,
    );
    const missing = await host.docker(['pull', `${DOWN_REGISTRY}/team/nosuch:1`]);
    expect([missing.code, missing.stderr]).toEqual([1, expect.stringContaining(`registry ${DOWN_REGISTRY}`)]);
  });

  test('buildx pushes with its output options, and reports the pushed digest', async () => {
    await host.addPlugin(findDebianClient('buildx-of-today') ?? '');
    const [context, metadata] = [join(host.root, 'context'), join(host.root, 'metadata.json')];
    mkdirSync(context);
    writeFileSync(join(context, 'Dockerfile'), 'FROM busybox\nCOPY Dockerfile /\n');
    const output = `type=image,name=${TLS_REGISTRY}/built:1,push=true,compression=zstd`;
    await host.ok(
      'buildx',
      'build',
      '-o',
      output,
      '--annotation',
      'team=web',
      '--metadata-file',
      metadata,
      context,
    );
    const digest =
      (JSON.parse(readFileSync(metadata, 'utf8')) as Record<string, string>)['containerimage.digest'] ?? '';
    const url = `https://${TLS_REGISTRY}/v2/built/manifests/${digest}`;
    const manifest = host.onHost(
      `curl -s --noproxy '*' --cacert ${caFile} -H 'Accept: ${MEDIA_TYPES.ociManifest}' ${url}`,
    );
    expect(JSON.parse(manifest)).toMatchObject({
      annotations: { team: 'web' },
      layers: [{ mediaType: MEDIA_TYPES.ociLayerGzip }, { mediaType: MEDIA_TYPES.ociLayerZstd }],
    });
    const pinned = `${TLS_REGISTRY}/built@${digest}`;
    expect(
      await host.ok('run', '--rm', '--pull=never', '--network=none', pinned, 'cat', '/Dockerfile'),
    ).toContain('COPY');
  });

  test('info lists the Docker Hub mirrors', async () => {
    expect(await host.ok('info', '--format', '{{json .RegistryConfig.Mirrors}}')).toBe(
      `["https://${TLS_REGISTRY}/"]`,
    );
    expect(await host.ok('info')).toContain(`Registry Mirrors:\n  https://${TLS_REGISTRY}/`);
  });
});
