// The POSIX shell scripts that turn the outcome of a scrub into a result without original bytes, and that load it.
import { shellQuoteIfNeeded as quote } from '@skep/kernel/shell-quote';
import type { SeedOptions } from '@skep/orchestrator/features/previews/preview-seed';

import { DATABASE_FUNCTIONS } from './scrub-databases.ts';

/** A shell script for a task. */
export interface ScrubStep {
  readonly name: 'preparation' | 'scrub command' | 'dump' | 'file copy' | 'search for a result' | 'load';
  readonly script: string;
  /** Absent: the user of the container. */
  readonly user?: string;
}

/** What one service contributes to a seed. */
export interface ScrubScope {
  /** The directory with `notes`, `result` and `volumes`. */
  readonly root: string;
  /** The directories in `volumes` that the settings name. */
  readonly named: readonly string[];
  readonly scrub: NonNullable<SeedOptions['scrub']>;
  readonly isScrubService: boolean;
  /** Whether the settings name neither a volume nor a dump command. */
  readonly isImplicit: boolean;
}

const CUSTOM_REMEDY = 'set --scrub-dump and --scrub-load';

/**
 * A file that was changed in place can keep old content, as SQLite and append-only logs do. Only a text file that no
 * longer starts with its old content is known to hold nothing but what the scrub wrote.
 */
const FILE_FUNCTIONS = String.raw`
checksums() { (cd "$volumes/$1" && find . -type f -exec md5sum {} +); }
compare() {
  checksums "$1" >"$notes/after"
  sort "$notes/$1.sums" "$notes/$1.sums" "$notes/after" | uniq -u | cut -c35- >"$notes/changed"
}
old() { file=$2 awk '{ key = $1; sub(/^[^ ]+ +/, "") } $0 == ENVIRON["file"] { print key }' "$notes/$1"; }
is_rewritten() {
  path=$volumes/$1/$2
  [ -f "$path" ] && [ "$(tr -d '\000' <"$path" | wc -c)" -eq "$(wc -c <"$path")" ] || return 1
  size=$(old "$1.sizes" "$2")
  [ -n "$size" ] || { [ "$3" = or-new ]; return; }
  [ "$(head -c "$size" "$path" | md5sum | cut -c1-32)" != "$(old "$1.sums" "$2")" ]
}
is_replaced() {
  [ -s "$notes/changed" ] && [ "$(wc -l <"$notes/changed")" -eq "$(wc -l <"$notes/after")" ] || return 1
  while IFS= read -r name; do is_rewritten "$1" "$name" existing || return 1; done <"$notes/changed"
}
pack() { tar -cf "$result/$1.tar" -C "$volumes/$1" .; }
`;

function step(name: ScrubStep['name'], { root, named }: ScrubScope, body: string, user?: string): ScrubStep {
  const script = `set -e
root=${quote(root)} named=${quote(named.join(' '))} remedy=${quote(CUSTOM_REMEDY)}
notes=$root/notes result=$root/result volumes=$root/volumes
all=$(ls "$volumes" 2>/dev/null || true)
fail() { echo "$*" >&2; exit 1; }
${body}`;
  return user === undefined ? { name, script } : { name, script, user };
}

/**
 * Recognizes databases by their files, records the other files, and waits for the databases. Only the first run records.
 * The command may never touch the database of a dependency, so that one counts only if the settings name its volume.
 */
export function preparationSteps(scope: ScrubScope): ScrubStep[] {
  const watched = scope.isImplicit && scope.isScrubService ? '$all' : '$named';
  const files = String.raw`${FILE_FUNCTIONS}
[ ! -e "$notes/prepared" ] || exit 0
chmod 1777 "$notes" "$result"
has() { [ -n "$(find "$volumes/$1" -maxdepth 4 -name "$2" | head -n 1)" ]; }
for volume in ${scope.isScrubService ? '$all' : '$named'}; do
  if has "$volume" PG_VERSION; then touch "$notes/postgres" "$notes/$volume.database"; fi
  if has "$volume" ibdata1; then touch "$notes/mysql" "$notes/$volume.database"; fi
done
for volume in ${watched}; do
  [ ! -e "$notes/$volume.database" ] || continue
  checksums "$volume" >"$notes/$volume.sums"
  (cd "$volumes/$volume" && find . -type f -exec stat -c '%s %n' {} +) >"$notes/$volume.sizes"
done
touch "$notes/prepared"`;
  const databases = `${DATABASE_FUNCTIONS}
if [ -e "$notes/postgres" ]; then postgres_prepare; fi
if [ -e "$notes/mysql" ]; then mysql_wait; fi`;
  return [
    step('preparation', scope, files, '0'),
    ...(scope.scrub.dump === undefined ? [step('preparation', scope, databases)] : []),
  ];
}

/** Dumps the databases, and packs the named volumes. */
export function exportSteps(scope: ScrubScope): ScrubStep[] {
  const { dump } = scope.scrub;
  const files = `${FILE_FUNCTIONS}
rm -rf "$result"/*
for volume in $named; do
  [ ! -e "$notes/$volume.database" ] || continue
  compare "$volume"
  while IFS= read -r name; do
    is_rewritten "$volume" "$name" or-new ||
      fail "$name in volume $volume was changed in place, and may still have original data; remove the volume from --seed-volume, and $remedy"
  done <"$notes/changed"
  pack "$volume"
done`;
  const builtIn = `${DATABASE_FUNCTIONS}
if [ -e "$notes/postgres" ]; then postgres_dump; fi
if [ -e "$notes/mysql" ]; then mysql_dump; fi`;
  const custom = `/bin/sh -c ${quote(dump ?? '')} >"$result/dump"
[ -s "$result/dump" ] || fail "it wrote nothing to its standard output"`;
  const body = dump === undefined ? builtIn : scope.isScrubService ? custom : undefined;
  return [step('file copy', scope, files, '0'), ...(body === undefined ? [] : [step('dump', scope, body)])];
}

/** Fails if a service has no result. */
export const resultStep = (scope: ScrubScope): ScrubStep =>
  step('search for a result', scope, '[ -n "$(ls "$result")" ]');

/** For a scrub without any other result: packs the volumes in which it has rewritten every file, and fails if there is none. */
export function rewrittenStep(scope: ScrubScope): ScrubStep {
  const body = `${FILE_FUNCTIONS}
for volume in $all; do
  [ -e "$notes/$volume.sums" ] || continue
  compare "$volume"
  if is_replaced "$volume"; then pack "$volume"; fi
done
[ -n "$(ls "$result")" ] ||
  fail "found neither PostgreSQL, MySQL nor MariaDB in the scrub service; for another type of database, $remedy; for the database of a dependency or for plain files, name the volume with --seed-volume"`;
  return step('file copy', scope, body, '0');
}

/** Loads the result into the new volumes. */
export function loadSteps(scope: ScrubScope): ScrubStep[] {
  const files = `[ -n "$(ls "$result")" ] || fail "the result of the scrub is missing; redeploy the preview"
for volume in $all; do
  if [ -e "$result/$volume.tar" ]; then tar -xpf "$result/$volume.tar" -C "$volumes/$volume"; fi
done`;
  const databases = `${DATABASE_FUNCTIONS}
if [ -e "$result/postgres" ]; then postgres_load; fi
if [ -e "$result/mysql.sql" ]; then mysql_load; fi
if [ -e "$result/dump" ]; then /bin/sh -c ${quote(scope.scrub.load ?? 'false')} <"$result/dump"; fi`;
  return [step('load', scope, files, '0'), step('load', scope, databases)];
}
