import { expect, test } from 'vitest';
import { stringify } from 'yaml';

import { maskYaml } from './mask-yaml.ts';

const file = (...environment: string[]) =>
  stringify({ services: { api: { environment, command: ['key=value'] } } }, { lineWidth: 0 });

test.each(['sk_live', 'a=b: #c', 'first line\nsecond line\n', ' "quoted" '])(
  'hides the value %j',
  (value) => {
    expect(maskYaml(file('TZ=UTC', `STRIPE_KEY=${value}`, `db_password=${value}`))).toBe(
      file('TZ=UTC', 'STRIPE_KEY=••••••••', 'db_password=••••••••'),
    );
  },
);

test('keeps a file that has nothing to reveal', () => {
  const text = file('MODE=secret', 'TOKEN', 'API_KEY=', 'PASSWORD=<skep:masked>');
  expect(maskYaml(text)).toBe(text);
});
