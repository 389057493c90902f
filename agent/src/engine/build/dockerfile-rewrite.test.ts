import { describe, expect, test } from 'vitest';

import { unwrap } from '@skep/kernel';

import { neededStages, parseDockerfile } from './dockerfile.ts';
import { rewriteDockerfile, type RewrittenDockerfile } from './dockerfile-rewrite.ts';
import { EMPTY_SETTING } from './dockerfile-variables.ts';
import { DOCUMENTS_CONTEXT, contextId, hashOf, type Provided } from './rewrite-scope.ts';

const OLD = {
  ...{ hasContexts: true, skipsStages: true, hasRunNetwork: false, hasStartInterval: false },
  ...{ hasExclude: false, comparesMounts: false, keepsMountTargets: true },
  ...{ confinesMounts: false, locksCaches: true },
};
const NEW = {
  ...{ hasContexts: true, skipsStages: true, hasRunNetwork: true, hasStartInterval: true },
  ...{ hasExclude: true, comparesMounts: true, keepsMountTargets: true },
  ...{ confinesMounts: true, locksCaches: true },
};
const IMAGE: Provided = {
  id: 'ab'.repeat(32),
  isDirectory: false,
  setting: { ...EMPTY_SETTING, env: { V: 'x-y' }, shell: ['/bin/ash', '-c'], workingDir: '/app' },
};
const FILES: Provided = { id: contextId('files'), isDirectory: true, setting: EMPTY_SETTING };

function rewrite(lines: readonly string[], abilities = OLD): RewrittenDockerfile {
  const text = lines.join('\n');
  const dockerfile = unwrap(parseDockerfile(text, { args: {} }));
  return rewriteDockerfile({
    ...{ text, dockerfile, abilities, needed: neededStages(dockerfile), contextDigests: new Map() },
    provided: new Map([
      ['a', IMAGE],
      ['files', FILES],
    ]),
    secretIds: new Set(['s']),
    isFiltered: true,
  });
}

/** What becomes of one instruction behind `FROM a`. */
function said(instruction: string, abilities = OLD): string {
  return rewrite(['FROM a', instruction], abilities).text.split('\n').slice(1).join('\n');
}

test.each([
  ['COPY --link a /b', 'COPY a /b'],
  ['ADD --chown=1 --link=true a /b', 'ADD --chown=1 a /b'],
  ['COPY a --link /b', 'COPY a --link /b'],
  ['copy  a   /b', 'copy  a   /b'],
  ['COPY --from=a /x /y', `COPY --from=${IMAGE.id} /x /y`],
  ['RUN ln --link  x', 'RUN ln --link  x'],
  ['RUN --network=default true', 'RUN true'],
  ['RUN --mount=type=secret,id=nobody true', 'RUN true'],
  ['RUN --mount=type=tmpfs,target=/t,size=1m true', 'RUN --mount=type=tmpfs,target=/t,tmpfs-size=1m true'],
  [
    'RUN --mount=target=. --mount=type=ssh,required true',
    'RUN --mount=type=bind,target=/app --mount=type=ssh,required=true true',
  ],
  ['RUN <<E\na "b"\nE', String.raw`RUN ["/bin/ash","-c","a \"b\"\n"]`],
  ['WORKDIR /${V%-*}/${V}', 'WORKDIR /x/${V}'],
  ['ENV A=${V:-z}', 'ENV A=${V:-z}'],
])('%j is said as %j', (given, wanted) => {
  expect(said(given)).toBe(wanted);
});

test('a builder that would remove what it mounts on is told of other places', () => {
  const line =
    'RUN --mount=type=cache,target=c --mount=type=secret,id=s --mount=type=tmpfs,target=/dev/x true';
  const targets = said(line, { ...OLD, keepsMountTargets: false }).match(/target=[^, ]+/g);
  expect(targets).toEqual(['target=/.mounts/app/c', 'target=/.mounts/run/secrets/s', 'target=/dev/x']);
});

test('a builder that knows more is told less', () => {
  for (const line of [
    'WORKDIR /${V%-*}',
    'COPY --exclude=x a /b',
    'RUN --network=none true',
    'HEALTHCHECK --start-interval=1s CMD true',
  ]) {
    expect(said(line, NEW)).toBe(line);
  }
});

describe('what cannot be done names the line and another way:', () => {
  test.each([
    ['COPY --parents --from=a a/b /c', 'name the folder in the target'],
    ['COPY --exclude=x a /b', 'name the files in .dockerignore'],
    ['COPY --chmod=u+x a /b', 'say the mode in digits, such as --chmod=755'],
    ['ADD --checksum=sha256:1 https://x.example/f /f', 'in a RUN instruction'],
    ['ADD https://x.example/r.git#v1 /f', '--build-context NAME=URL'],
    ['COPY --frm=a /b /c', 'unknown flag: --frm'],
    ['RUN --network=none true', 'docker build --network=none'],
    ['RUN --security=insecure true', 'docker run --privileged'],
    ['RUN --mount=type=secret,id=x,required true', 'give it with --secret id=x,src=FILE'],
    ['RUN --mount=type=secret,id=s,env=a-b true', '"a-b" is no name of a variable'],
    ['RUN --mount=type=what true', 'unsupported mount type "what"'],
  ])('%s', (instruction, remedy) => {
    expect(() => said(`\n${instruction}`)).toThrow(/^dockerfile parse error on line 3: /);
    expect(() => said(instruction)).toThrow(remedy);
  });
});

test('a stage that nothing needs may have mistakes, and its flags do not reach the builder', () => {
  const { text } = rewrite(['FROM nosuch AS x', 'RUN --bad', 'RUN <<E', 'RUN --worse', 'E', 'FROM a']);
  expect(text).toBe(`FROM nosuch AS x\nRUN exit 1\nRUN exit 1\nFROM ${IMAGE.id}`);
});

describe('mount options', () => {
  test.each([
    ['type=bind,target=/t,rw=true', 'type=bind,target=/t,rw'],
    ['type=bind,target=/t,readonly=false', 'type=bind,target=/t,rw'],
    ['type=bind,target=/t,readwrite=False', 'type=bind,target=/t,ro'],
    ['type=bind,target=/t,ro,rw,readonly', 'type=bind,target=/t,ro'],
    ['type=bind,target=/t,id=x,uid=1', 'type=bind,target=/t'],
    ['type=tmpfs,target=/t,rw', 'type=tmpfs,target=/t'],
  ])('%s reaches the builder as %s', (given, wanted) => {
    expect(said(`RUN --mount=${given} true`, NEW)).toBe(`RUN --mount=${wanted} true`);
  });

  test.each([
    ['target=/t,bind-propagation=shared', 'unknown option "bind-propagation"'],
    ['target=/t,U', 'unknown option "u"'],
    ['type=cache,target=/t,z', 'unknown option "z"'],
    ['target=/t,rw=maybe', 'use true or false'],
    ['target=/t,source=$LIST', 'invalid value "a,U" for source'],
    [String.raw`target=/t,source=\$LIST`, 'invalid value "$LIST" for source'],
    ['target=/à', 'invalid value "/à" for target'],
    ['type=constructor', 'unsupported mount type'],
  ])('%s is refused on every builder', (given, message) => {
    for (const abilities of [OLD, NEW]) {
      expect(() => rewrite(['FROM a', 'ENV LIST=a,U', `RUN --mount=${given} true`], abilities)).toThrow(
        message,
      );
    }
  });

  test('the engine locks an exclusive cache if the builder cannot', () => {
    const lines = ['FROM a', 'RUN --mount=type=cache,target=/c,sharing=locked,uid=5 true'];
    const { text, cacheMounts } = rewrite(lines, { ...OLD, locksCaches: false });
    expect(text).toContain('sharing=shared');
    expect(cacheMounts).toMatchObject([{ needsLock: true, owner: '5:0' }]);
    expect(rewrite(lines).cacheMounts).toMatchObject([{ needsLock: false }]);
  });
});

describe('a builder that trusts its mounts', () => {
  test('receives one instruction per line', () => {
    const lines = ['# escape=`', 'FROM a', '# comment', 'RUN a `', '  # comment', '', '  b'];
    expect(rewrite(lines).text).toBe(`# escape=\`\nFROM ${IMAGE.id}\nRUN a   b`);
  });

  test('receives the root of a mount, and the guard its source', () => {
    const { text, mountSources } = rewrite(['FROM a', 'RUN --mount=source=../a/b,target=/t true']);
    const key = hashOf('/a/b').slice(0, 16);
    expect(text).toContain(`RUN --mount=type=bind,target=/.mounts-${key}/t true`);
    expect(mountSources).toEqual({ [key]: '/a/b' });
  });

  test('receives a long instruction in lines that it can read', () => {
    const pieces = Array.from({ length: 900 }, () => `echo ${'x'.repeat(90)} '#' &&`);
    const text = said(`RUN ${pieces.join(' \\\n')} true`);
    expect(Math.max(...text.split('\n').map((line) => line.length))).toBeLessThan(21_000);
    expect(text.replaceAll('\\\n', '')).toBe(`RUN ${pieces.join(' ')} true`);
  });

  test.each([
    [['RUN -\\', '-mount=target=/t,U true'], 'unknown option "U"'],
    [['RUN -\\', '-mount=type=cache,id=../x,target=/t true'], 'needs an id'],
    [['ONBUILD RUN <<E', 'RUN --mount=target=/t,U true', 'E'], 'here-document in ONBUILD'],
  ])('does not receive %j', (lines, message) => {
    expect(() => rewrite(['FROM a', ...lines])).toThrow(message);
  });

  test.each([
    ['RUN --mount=target=/t,U true', 'unknown option "U"'],
    ['RUN --$FLAG true', 'without variables'],
    ['RUN --mount=src=link,target=/t true', 'cannot have a source'],
    ['RUN --mount=type=cache,target=/c true', 'needs an id'],
    ['RUN --mount=type=cache,id=a/link,target=/c true', 'needs an id'],
    ['RUN --mount=type=cache,id=a,target=/c --mount=target=/c/link true', 'each mount needs a type'],
  ])('does not run the trigger %s', (trigger, message) => {
    const lines = ['FROM a AS base', `ONBUILD ${trigger}`, 'FROM base'];
    expect(() => rewrite(lines)).toThrow(message);
    expect(rewrite(lines, NEW).text).toContain(trigger);
    // Declaring a trigger runs nothing.
    expect(rewrite(lines.slice(0, 2)).text).toContain(trigger);
  });
});

test('files as a base are copied onto nothing, and both steps are one to the user', () => {
  const { text, stages } = rewrite(['from files as x', 'RUN true']);
  expect(text).toBe(`from scratch as x\nCOPY --from=${FILES.id} / /\nRUN true`);
  expect(stages[0]?.steps.map((step) => step.text)).toEqual([
    'FROM files as x',
    'FROM files as x',
    'RUN true',
  ]);
});

test('documents for files have the values of variables, unless their names are in quotes', () => {
  const { files, text } = rewrite([
    'FROM a',
    'ENV W=1',
    'COPY <<a/b <<"c" d /to/',
    '$V ${W} \\$V "$V" \\\\ \\t',
    'a/b',
    '$V',
    'c',
  ]);
  expect(files.map(({ content }) => content)).toEqual(['x-y 1 $V "x-y" \\ t\n', '$V\n']);
  const paths = files.map(({ path }) => `/${path}`).join(' ');
  expect(text.split('\n').slice(2)).toEqual([
    `COPY --from=${DOCUMENTS_CONTEXT} ${paths} /to/`,
    'COPY d /to/',
  ]);
  expect(paths).toMatch(/^\/\w{16}\/a_b \/\w{16}\/c$/);
});

test('files that keep their folders come from a place of their own', () => {
  const { text, picked } = rewrite(['FROM a', 'COPY --parents --chown=1 ["a b/$V", "/c d/"]']);
  expect(picked).toMatchObject([{ from: undefined, patterns: ['a b/x-y'], lines: [2, 2] }]);
  expect(text).toContain(`\nCOPY --chown=1 --from=${picked[0]?.id ?? ''} ["/","/c d/"]`);
});

test('an id of a cache mount leads nowhere, and is told', () => {
  const { text, cacheMounts } = rewrite([
    'FROM a',
    'RUN --mount=type=cache,id=../../$V,target=/c,sharing=private true',
  ]);
  expect(text).toMatch(/--mount=type=cache,id=[0-9a-f]{16},target=\/c,sharing=locked true$/);
  expect(cacheMounts[0]?.description).toBe('cached mount /c with id "../../x-y"');
});

test.each([
  ['ENV A=$V B="${V}"', 'ENV A=2 B="2"'],
  ['LABEL a=$LONG', `LABEL a=\${LONG:-${hashOf('two words').slice(0, 16)}}`],
  ["LABEL a='$V' b=\\$V c=\"it's $V\"", "LABEL a='$V' b=\\$V c=\"it's 2\""],
  ['WORKDIR /w$V', 'WORKDIR /w2'],
  ['COPY a /$V/', 'COPY a /2/'],
  ['ENV A=${V:-x} B=${V:+y} C=${EMPTY:-x} D=${EMPTY:+y}', 'ENV A=2 B=y C=${EMPTY:-x} D='],
  ['ENV A=$HIDDEN$OTHER', 'ENV A=$HIDDEN$OTHER'],
  ['ARG A=$V', 'ARG A=$V'],
  ['RUN echo $V', 'RUN echo $V'],
])('steps are written with the values of arguments, by which they are found again: %s', (line, rewritten) => {
  const text = `FROM scratch\nARG V=1\nARG LONG\nARG EMPTY=\nARG HIDDEN=1\nENV HIDDEN=3\n${line}`;
  const dockerfile = unwrap(parseDockerfile(text, { args: { V: '2', LONG: 'two words' } }));
  const made = rewriteDockerfile({
    ...{ text, dockerfile, abilities: OLD, needed: neededStages(dockerfile), contextDigests: new Map() },
    ...{ provided: new Map(), secretIds: new Set<string>(), isFiltered: true },
  });
  expect(made.text.split('\n').at(-1)).toBe(rewritten);
});
