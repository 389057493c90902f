import { existsSync } from 'node:fs';

import { until } from '@skep/kernel/testing';
import { buildTar } from '@skep/oci/testing';

import { valueAt, type VerbResponse, type VerbSession } from './session.ts';

/** A root file system with one file. */
export function rootfs(content: string): Buffer {
  return buildTar([{ path: 'file', type: 'file', content }]);
}

/** Imports an image with a unique layer, and returns its id. */
export async function importImage(session: VerbSession, name: string, change = ''): Promise<string> {
  const changes = change === '' ? '' : `&changes=${encodeURIComponent(change)}`;
  return String(
    valueAt(
      await session.must(`POST /images/create?fromSrc=-&repo=${name}${changes}`, rootfs(name)),
      'status',
    ),
  );
}

/** The messages of a JSON stream. */
export function jsonLines({ bytes }: VerbResponse): unknown[] {
  return bytes
    .toString()
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => JSON.parse(line) as unknown);
}

/** The texts of a progress stream, sorted, without those that depend on timing and without manifest sizes. */
export function progressTexts(response: VerbResponse): string[] {
  return jsonLines(response)
    .flatMap((line) => ['status', 'stream', 'error'].map((key) => valueAt(line, key)))
    .filter((text) => typeof text === 'string')
    .filter((text) => !/^(?:Pushing|Downloading|Extracting|Verifying|Waiting)/.test(text))
    .map((text) => text.replace(/ size: \d+$/, ''))
    .sort();
}

/** The sorted tags in a list of images. */
export function listedTags({ json }: VerbResponse): string[] {
  return (valueAt(json, '*.RepoTags') as string[][]).flat().sort();
}

/** Runs the host's `docker-registry` in a container, on the engine's loopback interface. Returns its address. */
export async function runRegistry(session: VerbSession): Promise<string> {
  const config = '{version: 0.1, storage: {inmemory: {}}, http: {addr: "127.0.0.1:0"}}';
  const paths = ['/usr/bin/docker-registry', '/lib', '/lib64'].filter((path) => existsSync(path));
  await session.must('POST /containers/create?name=registry', {
    Image: 'busybox',
    Cmd: ['sh', '-c', `echo '${config}' >/config.yml; exec /usr/bin/docker-registry serve /config.yml`],
    HostConfig: { NetworkMode: 'host', Binds: paths.map((path) => `${path}:${path}:ro`) },
  });
  await session.must('POST /containers/registry/start');
  let address = '';
  await until(async () => {
    const { bytes } = await session.send('GET /containers/registry/logs?stdout=1&stderr=1');
    address = /listening on ([\d.:]+)/.exec(bytes.toString())?.[1] ?? '';
    return address !== '';
  });
  session.alias(address, 'registry');
  return address;
}
