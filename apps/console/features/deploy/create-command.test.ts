import { readFileSync } from 'node:fs';

import { expect, test } from 'vitest';

import { toSpec } from '../../edit/service/form-to-spec.ts';
import { EMPTY_FORM } from '../../edit/service/service-form.ts';
import { OPTIONS } from '../../edit/service/spec-options.ts';
import { serviceCreateCommand } from './create-command.ts';

test('writes sizes with units, and the options of the form as flags', () => {
  const fields = { memoryLimit: '64M', healthCommand: 'wget -q x', updateDelay: '10s', init: 'true' };
  expect(serviceCreateCommand(toSpec({ ...EMPTY_FORM, image: 'web:1', ...fields }).spec)).toBe(
    "swarm service create --name web --limit-memory 64M --health-cmd 'wget -q x' --update-delay 10s --init web:1",
  );
});

test('writes network aliases and mount options', () => {
  const mount = {
    source: '/mnt',
    target: '/a',
    readOnly: false,
    propagation: 'rslave',
    size: '64M',
    mode: '1777',
  };
  const mounts = [
    { ...mount, type: 'bind' },
    { ...mount, type: 'tmpfs' },
  ] as const;
  const networks = [{ name: 'front', aliases: 'a, b' }, { name: 'back' }];
  expect(serviceCreateCommand(toSpec({ ...EMPTY_FORM, image: 'web', networks, mounts }).spec)).toBe(
    'swarm service create --name web --network name=front,alias=a,alias=b --network back ' +
      '--mount type=bind,source=/mnt,target=/a,bind-propagation=rslave ' +
      '--mount type=tmpfs,target=/a,tmpfs-size=64M,tmpfs-mode=1777 web',
  );
});

test('every flag of an option exists in the CLI', () => {
  const reference = readFileSync(new URL('../../../../docs/reference/cli.md', import.meta.url), 'utf8');
  const section = reference.split(/^#+ /m).find((text) => /^`?swarm service create\b/.test(text)) ?? '';
  const flags = OPTIONS.flatMap(([, { flag }]) => flag ?? []);
  expect(flags.filter((flag) => !section.includes(`--${flag}`))).toEqual([]);
});
