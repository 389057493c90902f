import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { SwarmError } from '@skep/kernel';
import { platformFromNodeArch } from '../core/platform.ts';
import { buildImage, type BuiltImage, type ImageFile, type ImageRecipe } from './image-builder.ts';

const BUSYBOX_PATH = '/bin/busybox';

export interface BusyboxRecipe {
  /** Added as a second layer. */
  readonly files?: readonly ImageFile[];
  readonly config?: ImageRecipe['config'];
}

/**
 * Builds an image from the host's static busybox, with the users root, nobody and www-data, so that tests and the lab
 * need no internet access. The digests are reproducible.
 */
export function buildBusyboxImage(recipe: BusyboxRecipe = {}): BuiltImage {
  const program = readProgram(BUSYBOX_PATH);
  const commands = execFileSync(BUSYBOX_PATH, ['--list'], { encoding: 'utf8' })
    .split('\n')
    .filter((name) => name !== '' && name !== 'busybox')
    .sort();
  const base: ImageFile[] = [
    ...['bin', 'dev', 'etc', 'home', 'proc', 'root', 'run', 'sys', 'usr', 'usr/bin', 'var', 'var/www'].map(
      (name): ImageFile => ({ path: name, type: 'directory' }),
    ),
    { path: 'tmp', type: 'directory', mode: 0o1777 },
    { path: 'bin/busybox', type: 'file', mode: 0o755, content: program },
    ...commands.map((name): ImageFile => ({
      path: `bin/${name}`,
      type: 'link',
      linkPath: 'bin/busybox',
      mode: 0o755,
    })),
    {
      path: 'etc/passwd',
      type: 'file',
      content: [
        'root:x:0:0:root:/root:/bin/sh',
        'www-data:x:33:33:www-data:/var/www:/bin/false',
        'nobody:x:65534:65534:nobody:/home:/bin/false',
        '',
      ].join('\n'),
    },
    {
      path: 'etc/group',
      type: 'file',
      content: ['root:x:0:', 'tty:x:5:', 'www-data:x:33:', 'nogroup:x:65534:', ''].join('\n'),
    },
  ];
  const { files = [] } = recipe;
  return buildImage({
    layers: files.length === 0 ? [base] : [base, files],
    config: {
      cmd: ['sh'],
      architecture: platformFromNodeArch(process.arch).architecture,
      ...recipe.config,
    },
  });
}

function readProgram(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (cause) {
    throw new SwarmError('failed_precondition', `${path} is missing: apt install busybox-static`, { cause });
  }
}
