import { parseImageConfig } from '@skep/oci';
import { describe, expect, test } from 'vitest';

import { applyChanges } from './dockerfile-changes.ts';

describe('changes of docker commit and docker import', () => {
  const base = parseImageConfig(
    Buffer.from('{"rootfs":{},"config":{"Cmd":["old"],"Env":["PATH=/bin","A=a b"],"WorkingDir":"/srv"}}'),
  );
  const change = (...changes: readonly string[]): unknown => {
    const changed = base.ok ? applyChanges(base.value, changes) : base;
    return changed.ok ? changed.value : changed.error.message;
  };

  test.each([
    ['CMD ["a","b"]', { cmd: ['a', 'b'] }],
    ['cmd a "b c"', { cmd: ['/bin/sh', '-c', 'a "b c"'] }],
    ['ENTRYPOINT ["x"]', { entrypoint: ['x'], cmd: [] }],
    ['ENV A=1 B="two words" C=t\\ w', { env: ['PATH=/bin', 'A=1', 'B=two words', 'C=t w'] }],
    ['ENV C d  e', { env: ['PATH=/bin', 'A=a b', 'C=d  e'] }],
    [
      `ENV PATH=/x:$PATH D="<\${A}>" E='$A' F=\\$A`,
      { env: ['PATH=/x:/bin', 'A=a b', 'D=<a b>', 'E=$A', 'F=$A'] },
    ],
    [
      'EXPOSE 80 53/UDP 8000-8002',
      { exposedPorts: ['80/tcp', '53/udp', '8000/tcp', '8001/tcp', '8002/tcp'] },
    ],
    ['LABEL l="v w" m=$A', { labels: { l: 'v w', m: 'a b' } }],
    ['ONBUILD RUN echo $A', { onBuild: ['RUN echo $A'] }],
    ['STOPSIGNAL SIGINT', { stopSignal: 'SIGINT' }],
    ['USER me', { user: 'me' }],
    ['VOLUME /a "/b c"', { volumes: ['/a', '/b c'] }],
    ['VOLUME ["/a"]', { volumes: ['/a'] }],
    ['WORKDIR sub/dir', { workingDir: '/srv/sub/dir' }],
    ['HEALTHCHECK NONE', { healthcheck: { test: ['NONE'] } }],
    ['HEALTHCHECK CMD ["t", "u"]', { healthcheck: { test: ['CMD', 't', 'u'], intervalMs: 0, retries: 0 } }],
    [
      'HEALTHCHECK --interval=1m30s --timeout=2s --start-period=3s --start-interval=4s --retries=5  cmd t --u || exit 1',
      {
        healthcheck: {
          test: ['CMD-SHELL', 't --u || exit 1'],
          intervalMs: 90_000,
          timeoutMs: 2000,
          startPeriodMs: 3000,
          startIntervalMs: 4000,
          retries: 5,
        },
      },
    ],
  ])('%s', (text, changed) => {
    expect(change(text)).toMatchObject(changed);
  });

  test('an entrypoint keeps the command that was given before it', () => {
    expect(change('CMD a', 'ENTRYPOINT ["x"]')).toMatchObject({ cmd: ['/bin/sh', '-c', 'a'] });
  });

  test.each([
    ['RUN x', 'RUN is not a valid change command'],
    ['toString x', 'TOSTRING is not a valid change command'],
    ['WORKDIR', 'WORKDIR requires exactly one argument'],
    ['ONBUILD FROM a', "FROM isn't allowed as an ONBUILD trigger"],
    ['EXPOSE web', 'invalid containerPort: web'],
    ['STOPSIGNAL NOPE', 'NOPE'],
    ['HEALTHCHECK', 'HEALTHCHECK requires at least one argument'],
    ['HEALTHCHECK test', 'Unknown type "TEST" in HEALTHCHECK (try CMD)'],
    ['HEALTHCHECK CMD', 'Missing command after HEALTHCHECK CMD'],
    ['HEALTHCHECK NONE x', 'HEALTHCHECK NONE takes no arguments'],
    ['HEALTHCHECK --interval=1 CMD x', 'is not a valid duration'],
    ['HEALTHCHECK --interval=1us CMD x', 'cannot be less than 1ms'],
    ['HEALTHCHECK --retries=-1 CMD x', '--retries must be'],
    ['HEALTHCHECK --often CMD x', 'unknown flag: --often'],
  ])('rejects %s', (text, message) => {
    expect(change(text)).toContain(message);
  });
});
