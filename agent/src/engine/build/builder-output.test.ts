import { describe, expect, test } from 'vitest';

import type { BuildEvent } from '../api/build-api.ts';
import { BuilderOutput, describeFailure, translateLine } from './builder-output.ts';
import type { StepSource } from './dockerfile-rewrite.ts';

const ID = 'ab'.repeat(32);

function source(text: string, line: number, isRewritten = false): StepSource {
  return { keyword: text.split(' ')[0] ?? '', text, lines: [line, line], isRewritten };
}

const CONTEXT = {
  stages: [
    { name: 'x', steps: [source('FROM busybox AS x', 1), source('COPY --from=busybox /a /b', 2)] },
    { name: 'stage-1', steps: [source('FROM x', 3)] },
  ],
  names: new Map([[ID, 'busybox']]),
};

test.each([
  ['STEP 1/2: FROM abc', 'Step 1/2 : FROM busybox AS x'],
  ['[2/2] STEP 1/6: FROM abc', '[2/2] Step 1/6 : FROM x'],
  [`[1/2] STEP 2/6: COPY --from=${ID} /a /b`, '[1/2] Step 2/6 : COPY --from=busybox /a /b'],
  [`--> Using cache ${ID}`, ' ---> Using cache'],
  ['--> 054ac983b76', ' ---> 054ac983b76'],
  ['COMMIT', undefined],
  ['[1/2] COMMIT name', undefined],
  ['hello', 'hello'],
  ['COMMITTED', 'COMMITTED'],
  [
    '[Warning] one or more build args were not consumed: [A B]',
    '[Warning] One or more build-args [A B] were not consumed',
  ],
])('%s', (line, text) => {
  expect(translateLine(line, CONTEXT).text).toBe(text);
});

describe('what failed', () => {
  test.each([
    [
      'Error: building at STEP "RUN exit 7": while running runtime: exit status 7',
      "The command '/bin/sh -c exit 7' returned a non-zero code: 7",
      7,
    ],
    [
      'Error: building at STEP "RUN --network=none ["/bin/false","x"]": while running runtime: exit status 1',
      "The command '/bin/false x' returned a non-zero code: 1",
      1,
    ],
    [
      `Error: creating build container: ${ID}: not known`,
      'creating build container: busybox: not known',
      undefined,
    ],
    ['Error: building at STEP "STOPSIGNAL FOO": Invalid signal: FOO', 'Invalid signal: FOO', undefined],
    [
      'Error: building at STEP "COPY a* /": checking on sources under "/w/c": Rel: can\'t make  relative to /w/c; copier: stat: ["/a*"]: no such file or directory',
      'COPY failed: no source files were specified',
      undefined,
    ],
    [
      'Error: building at STEP "NONSENSE x": Build error: Unknown instruction: "NONSENSE" &imagebuilder.Step{}',
      'dockerfile parse error: unknown instruction: NONSENSE',
      undefined,
    ],
    [
      'Error: building at STEP "COPY a /x": checking on sources under "/work/c": copier: stat: "/a": no such file or directory',
      'COPY failed: file not found in build context or excluded by .dockerignore: stat a: file does not exist',
      undefined,
    ],
    [
      'Error: creating build container: could not find "netavark" in one of [/usr/libexec/podman /usr/lib/podman].',
      'the builder needs netavark to build images, whatever network they use: apt install netavark',
      undefined,
    ],
    ['', 'the builder ended without a word', undefined],
  ])('%s', (said, message, exitCode) => {
    expect(describeFailure(said, CONTEXT.names)).toMatchObject({ message });
    expect(describeFailure(said, CONTEXT.names).exitCode).toBe(exitCode);
  });
});

test('the image id at the end and the error at the end are results, those in between are output', () => {
  let written = '';
  const output = new BuilderOutput(CONTEXT, (text) => {
    written += text;
  });
  output.feed('stdout', `hel`);
  output.feed('stdout', `lo\n${ID}\nmore\n${ID}\n`);
  output.feed('stderr', 'Error: of a command\nwarning\nError: last');
  expect(output.end(false)).toMatchObject({ imageId: ID, error: 'Error: last' });
  expect(written).toBe(`hello\n${ID}\nmore\nError: of a command\nwarning\n${ID}\n`);
});

test.each(['0123456789b', '0123456789bc'])(
  'output without a final newline is split from the image id %s, and an error may have lines',
  (id) => {
    let written = '';
    const output = new BuilderOutput(CONTEXT, (text) => {
      written += text;
    });
    output.feed('stdout', 'no end--> 0123456789a\n');
    output.feed('stderr', 'Error: building at STEP "RUN a\nb": while running runtime: exit status 2\n');
    expect(written).toBe('no end\n ---> 0123456789a\n');
    written = '';
    output.feed('stdout', `BEGIN; COMMIT\nold[1/2] COMMIT\n--> ${id}\n`);
    expect(written).toBe(`BEGIN; COMMIT\nold\n ---> ${id}\n`);
    expect(output.stepImages).toEqual(['0123456789a', id]);
    expect(describeFailure(output.end(false).error, new Map()).exitCode).toBe(2);
  },
);

test('a line without an end is passed on in pieces', () => {
  let length = 0;
  const output = new BuilderOutput(CONTEXT, (text) => {
    length += text.length;
  });
  for (let index = 0; index < 100; index += 1) {
    output.feed('stdout', 'x'.repeat(1000));
  }
  expect(length).toBeGreaterThan(60_000);
  output.end(true);
  expect(length).toBe(100_001);
});

describe('progress', () => {
  const STAGES = [
    {
      name: 'base',
      steps: [
        source('FROM a AS base', 1),
        source('ENV A=1', 2),
        source('RUN <<E', 3, true),
        source('RUN exit 3', 7),
      ],
    },
  ];

  test('says what is under way as the user wrote it, and passes over what takes no time', () => {
    const events: BuildEvent[] = [];
    const output = new BuilderOutput({ stages: STAGES, names: new Map() }, (_, event) => {
      events.push(...(event === undefined ? [] : [event]));
    });
    output.feed(
      'stdout',
      [
        'STEP 1/4: FROM 1234',
        'STEP 2/5: RUN trigger',
        'triggered',
        'STEP 3/5: ENV A=1',
        `--> Using cache ${ID}`,
        'STEP 4/5: RUN ["/bin/sh","-c","x"]',
        `--> Using cache ${ID}`,
        'STEP 5/5: RUN exit 3',
        '',
      ].join('\n'),
    );
    output.feed(
      'stderr',
      'oops\nError: building at STEP "RUN exit 3": while running runtime: exit status 3\n',
    );
    expect(events).toEqual([
      { kind: 'step', name: '[base 1/3] FROM a AS base' },
      { kind: 'output', stream: 'stdout', text: 'triggered\n' },
      { kind: 'step', name: '[base 2/3] RUN <<E' },
      { kind: 'cached' },
      { kind: 'step', name: '[base 3/3] RUN exit 3' },
      { kind: 'output', stream: 'stderr', text: 'oops\n' },
    ]);
    const { error, step } = output.end(false);
    expect(describeFailure(error, new Map(), step && { ...step, command: '/bin/bash -c exit 3' })).toEqual({
      message: "The command '/bin/sh -c exit 3' returned a non-zero code: 3",
      command: '/bin/bash -c exit 3',
      exitCode: 3,
      lines: [7, 7],
    });
  });
});
