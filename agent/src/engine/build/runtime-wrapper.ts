import { chmod, readFile, writeFile } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { MountSources } from './mount-sources.ts';

const GUARD = fileURLToPath(new URL(`./mount-guard${extname(import.meta.url)}`, import.meta.url));
const REFUSAL_FILE = 'refusal';

/**
 * The builder calls this script instead of the OCI runtime. Before a step is created, the script:
 *
 * - refuses a root file system whose /dev, /proc or /sys is a symbolic link, which old runtimes follow on the host;
 * - runs the mount guard, if a mount of the step has a source that the builder must not resolve;
 * - moves mounts from below `KEPT_PREFIX` to their real targets. Old builders delete each mount target from the image.
 *   After the step, the script removes only the mount points that the runtime created, without following links.
 */
const SCRIPT = String.raw`#!/bin/sh
runtime='@runtime@'
notes='@notes@'
node='@node@'
guard='@guard@'
command=
bundle=
before=
for word in "$@"; do
  case "$word" in create | delete) [ -n "$command" ] || command=$word ;; esac
  [ "$before" != --bundle ] || bundle=$word
  before=$word
done
# The last word is the name of the container.
note=$notes/made-$before

# Says which folders and files of a path are not there yet.
missing() {
  rest=$1
  path=
  while [ -n "$rest" ]; do
    part=$(printf %s "$rest" | cut -d/ -f1)
    case "$rest" in */*) rest=$(printf %s "$rest" | cut -d/ -f2-) ;; *) rest= ;; esac
    path=$path/$part
    [ ! -L "./$part" ] || return 0
    if [ ! -e "./$part" ]; then
      printf '%s\n' "$path"
      while [ -n "$rest" ]; do
        path=$path/$(printf %s "$rest" | cut -d/ -f1)
        case "$rest" in */*) rest=$(printf %s "$rest" | cut -d/ -f2-) ;; *) rest= ;; esac
        printf '%s\n' "$path"
      done
      return 0
    fi
    cd -P "./$part" 2>/dev/null || return 0
  done
}

refuse() {
  printf %s "$1" >"$notes/${REFUSAL_FILE}"
  exit 1
}

if [ "$command" = create ]; then
  config=$bundle/config.json
  root=$(sed 's/.*"root":{"path":"\([^"]*\)".*/\1/' "$config")
  for name in dev proc sys; do
    [ ! -L "$root/$name" ] || refuse "/$name is a symbolic link in this stage: it must be a directory"
  done
  if grep -q '"destination":"/\.mounts-' "$config"; then
    reason=$("$node" "$guard" "$config" "$notes/sources.json") || refuse "$reason"
  fi
  places=$(grep -o '"destination":"/\.mounts/[^"]*"' "$config" | cut -d'"' -f4 | cut -d/ -f3-)
  if [ -n "$places" ] && [ -d "$root" ]; then
    printf '%s\n' "$root" >"$note"
    printf '%s\n' "$places" | while read -r place; do
      (cd -P "$root" && missing "$place")
    done | sort -ru >>"$note"
    sed -i 's#"destination":"/\.mounts/#"destination":"/#g' "$config"
  fi
elif [ "$command" = delete ] && [ -f "$note" ]; then
  "$runtime" "$@"
  code=$?
  {
    read -r root
    root=$(cd -P "$root" && pwd -P)
    while [ -n "$root" ] && read -r path; do
      (
        cd -P "$root$(dirname "$path")" 2>/dev/null || exit
        case "$(pwd -P)/" in "$root"/*) ;; *) exit ;; esac
        name=./$(basename "$path")
        [ ! -L "$name" ] || exit
        if [ -d "$name" ]; then rmdir "$name" 2>/dev/null; elif [ -f "$name" ] && [ ! -s "$name" ]; then rm "$name"; fi
      )
    done
  } <"$note"
  rm -f "$note"
  exit $code
fi
exec "$runtime" "$@"
`;

export interface RuntimeWrapperOptions {
  readonly runtime: string;
  /** A directory of the build, for the script's own files. */
  readonly notes: string;
  readonly sources: MountSources;
}

export async function writeRuntimeWrapper(
  path: string,
  { runtime, notes, sources }: RuntimeWrapperOptions,
): Promise<void> {
  const values: Readonly<Record<string, string>> = { runtime, notes, node: process.execPath, guard: GUARD };
  await writeFile(join(notes, 'sources.json'), JSON.stringify(sources));
  const quote = (_: string, name: string): string => (values[name] ?? '').replaceAll("'", String.raw`'\''`);
  await writeFile(path, SCRIPT.replaceAll(/@(\w+)@/g, quote));
  await chmod(path, 0o755);
}

/** Why the wrapper refused to start a step, if it did. */
export async function readRefusal(notes: string): Promise<string | undefined> {
  const reason = await readFile(join(notes, REFUSAL_FILE), 'utf8').catch(() => undefined);
  return reason === '' ? 'the mounts of this step could not be checked' : reason;
}
