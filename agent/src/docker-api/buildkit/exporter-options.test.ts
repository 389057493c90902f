import { expect, test } from 'vitest';

import { checkExporter, pushFormatOf } from './exporter-options.ts';

const AMD64 = { os: 'linux', architecture: 'amd64' };

function attributes(text: string): Record<string, string> {
  return Object.fromEntries(new URLSearchParams(text.replaceAll(',', '&')));
}

test.each([
  ['name=app,push=true,load=true,unpack=false,store=1,rewrite-timestamp=true,source-date-epoch=1', undefined],
  [
    'compression=zstd,compression-level=22,force-compression=',
    { compression: 'zstd', level: 22, isForced: true },
  ],
  ['compression=uncompressed,oci-mediatypes=False', { compression: 'none', mediaTypes: 'docker' }],
  [
    'annotation[linux/amd64].a.b=1,annotation.a.b=2,annotation-manifest.c=3',
    { annotations: { 'a.b': '1', c: '3' } },
  ],
])('accepts %s', (text, format) => {
  checkExporter({ type: 'moby', attrs: attributes(text) });
  expect(pushFormatOf(attributes(text), AMD64)).toEqual(format);
});

test.each([
  ['moby', 'compression=estargz'],
  ['moby', 'compression-level=10'],
  ['moby', 'force-compression=maybe'],
  ['moby', 'oci-mediatypes=false,compression=zstd'],
  ['moby', 'annotation-index.a=1'],
  ['moby', 'push-by-digest=true'],
  ['moby', 'store=false'],
  ['moby', 'compresion=zstd'],
  ['local', 'platform-split=true'],
  ['tar', 'compression=gzip'],
])('rejects type=%s,%s by name', (type, text) => {
  expect(() => checkExporter({ type, attrs: attributes(text) })).toThrow(
    `--output ${text.split(',')[0] ?? ''} `,
  );
});

test('rejects an annotation for another platform', () => {
  expect(() => pushFormatOf({ 'annotation[linux/arm64].a': '1' }, AMD64)).toThrow('another platform');
});
