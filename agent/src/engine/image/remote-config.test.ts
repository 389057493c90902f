import { MEDIA_TYPES, platformFromNodeArch } from '@skep/oci';
import { expect, test } from 'vitest';

import { readRemoteImage } from './remote-config.ts';

const digestOf = (digit: string): string => `sha256:${digit.repeat(64)}`;
const entry = (digit: string, mediaType: string) => ({ mediaType, digest: digestOf(digit), size: 1 });

test('the config of a multi-platform image is read for one platform, without its layers', async () => {
  const platform = platformFromNodeArch(process.arch);
  const documents: Record<string, { readonly mediaType?: string; readonly [key: string]: unknown }> = {
    latest: {
      schemaVersion: 2,
      mediaType: MEDIA_TYPES.ociIndex,
      manifests: [
        { ...entry('0', MEDIA_TYPES.ociManifest), platform: { os: 'windows', architecture: 'amd64' } },
        { ...entry('1', MEDIA_TYPES.ociManifest), platform },
      ],
    },
    [digestOf('1')]: {
      schemaVersion: 2,
      mediaType: MEDIA_TYPES.ociManifest,
      config: entry('2', 'application/vnd.oci.image.config.v1+json'),
      layers: [entry('3', 'application/vnd.oci.image.layer.v1.tar+gzip')],
    },
    [digestOf('2')]: {
      ...platform,
      config: { Volumes: { '/data': {} } },
      rootfs: { type: 'layers', diff_ids: [digestOf('4')] },
    },
  };
  const read = (name: string): Buffer => Buffer.from(JSON.stringify(documents[name]));
  const client: Parameters<typeof readRemoteImage>[0] = {
    getManifest: (name) =>
      Promise.resolve({ bytes: read(name), mediaType: documents[name]?.mediaType ?? '', digest: 'sha256:0' }),
    getDocument: (digest) => Promise.resolve(read(digest)),
  };
  expect((await readRemoteImage(client, {}, platform)).configBytes).toEqual(read(digestOf('2')));
});
