import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';

import { build } from 'esbuild';
import { describe, expect, test } from 'vitest';

import { HUES } from '../ui/charts/series.tsx';

const ROOT = join(import.meta.dirname, '..');

function listFiles(folder: string): string[] {
  return readdirSync(folder).flatMap((name) => {
    const path = join(folder, name);
    return statSync(path).isDirectory() ? listFiles(path) : [path];
  });
}

const sources = ['app', 'features', 'components', 'navigation', 'ui', 'edit', 'terminal', 'styles']
  .flatMap((folder) => listFiles(join(ROOT, folder)))
  .filter((path) => /\.(tsx?|css)$/.test(path) && !path.endsWith('tokens.css') && !path.includes('.test.'));

test('colour literals appear only in tokens.css', () => {
  const named = sources.flatMap((path) =>
    [
      ...readFileSync(path, 'utf8').matchAll(/#[0-9a-f]{3,8}\b(?=['";\s)])|\b(?:rgb|hsl|oklch)a?\((?!var)/gi),
    ].map(([colour]) => `${relative(ROOT, path)}: ${colour}`),
  );
  expect(named.filter((each) => !each.includes('oklch('))).toEqual([]);
});

test('zod stays out of the bundle: only types are imported from the contract and the model', () => {
  const offenders = [
    'app',
    'features',
    'components',
    'navigation',
    'ui',
    'edit',
    'live',
    'logs',
    'api',
    'i18n',
    'terminal',
  ]
    .flatMap((folder) => listFiles(join(ROOT, folder)))
    .filter((path) => /\.tsx?$/.test(path) && !path.includes('.test.'))
    .filter((path) =>
      /import (?!type)[^;]*from '(?:@skep\/(?:contract|model|kernel)|zod)'/.test(readFileSync(path, 'utf8')),
    );
  expect(offenders.map((path) => relative(ROOT, path))).toEqual([]);
});

test.each(['autoscale-labels', 'route-labels', 'domain-name'])(
  '@skep/model/%s does not load zod',
  async (name) => {
    const { metafile } = await build({
      entryPoints: [`@skep/model/${name}`],
      absWorkingDir: ROOT,
      bundle: true,
      write: false,
      metafile: true,
    });
    expect(Object.keys(metafile.inputs).filter((path) => path.includes('node_modules'))).toEqual([]);
  },
);

type Rgb = readonly [number, number, number];

/** OKLCH to linear sRGB (Ottosson 2020). */
function linear(lightness: number, chroma: number, hue: number): Rgb {
  const angle = (hue * Math.PI) / 180;
  const a = chroma * Math.cos(angle);
  const b = chroma * Math.sin(angle);
  const l = (lightness + 0.3963377774 * a + 0.2158037573 * b) ** 3;
  const m = (lightness - 0.1055613458 * a - 0.0638541728 * b) ** 3;
  const s = (lightness - 0.0894841775 * a - 1.291485548 * b) ** 3;
  const clamp = (value: number) => Math.min(1, Math.max(0, value));
  return [
    clamp(4.0767416621 * l - 3.3077115913 * m + 0.2309699292 * s),
    clamp(-1.2684380046 * l + 2.6097574011 * m - 0.3413193965 * s),
    clamp(-0.0041960863 * l - 0.7034186147 * m + 1.707614701 * s),
  ];
}

/** Relative luminance (WCAG 2.2). */
function luminance([red, green, blue]: Rgb): number {
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

/** Alpha-blends one colour over another in gamma-encoded space, as browsers do. */
function blend([r, g, b]: Rgb, share: number, [r2, g2, b2]: Rgb): Rgb {
  const encode = (value: number) => (value <= 0.0031308 ? 12.92 * value : 1.055 * value ** (1 / 2.4) - 0.055);
  const decode = (value: number) => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4);
  const mix = (top: number, background: number) =>
    decode(encode(top) * share + encode(background) * (1 - share));
  return [mix(r, r2), mix(g, g2), mix(b, b2)];
}

function themes(): Map<string, Map<string, Rgb>> {
  const css = readFileSync(join(ROOT, 'styles/tokens.css'), 'utf8');
  const found = new Map<string, Map<string, Rgb>>();
  for (const [, name, body] of css.matchAll(/\[data-theme='(\w+)'\] \{([^}]*)\}/g)) {
    const tokens = new Map<string, Rgb>();
    for (const [, token, l, c, h] of (body ?? '').matchAll(
      /--([\w-]+): oklch\(([\d.]+) ([\d.]+) ([\d.]+)\);/g,
    )) {
      tokens.set(token ?? '', linear(Number(l), Number(c), Number(h)));
    }
    const series = (part: string) => Number(new RegExp(`--series-${part}: ([\\d.]+);`).exec(body ?? '')?.[1]);
    HUES.forEach((hue) => tokens.set(`series ${String(hue)}`, linear(series('l'), series('c'), hue)));
    found.set(name ?? '', tokens);
  }
  return found;
}

function contrast(a: number, b: number): number {
  return (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05);
}

describe.each([...themes()])('theme %s', (_name, tokens) => {
  const colour = (token: string) => tokens.get(token) ?? [Number.NaN, Number.NaN, Number.NaN];
  const of = (token: string) => luminance(colour(token));
  test.each(['text', 'muted', 'accent', 'ok', 'go', 'wait', 'warn', 'bad', 'off'])(
    '%s is legible on every surface',
    (token) => {
      for (const background of ['bg', 'surface', 'raised']) {
        expect(contrast(of(token), of(background)), `${token} on ${background}`).toBeGreaterThanOrEqual(4.5);
      }
    },
  );
  test('log lines are legible, including on the error background', () => {
    const background = luminance(blend(colour('bad'), 0.1, colour('bg')));
    for (const token of ['text', 'muted', 'bad', ...HUES.map((hue) => `series ${String(hue)}`)]) {
      expect(contrast(of(token), background), `${token} on an error`).toBeGreaterThanOrEqual(4.5);
      expect(contrast(of(token), of('surface')), `${token} under the pointer`).toBeGreaterThanOrEqual(4.5);
    }
  });
  test('control borders are visible, and text on the accent is legible', () => {
    expect(contrast(of('control'), of('surface'))).toBeGreaterThanOrEqual(3);
    expect(contrast(of('on-accent'), of('accent'))).toBeGreaterThanOrEqual(4.5);
  });
});
