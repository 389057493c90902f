/*
 * Backup hooks, as lines of a service's `deploy.labels`. The service mounts a volume at /backup for the dump. Each backup
 * saves that volume together with the service's data, and then deletes the dump, even a partial one.
 */

/** Returns the hooks of a dump that `commands` write to `files`. The first command that fails ends the backup. */
export function dumpHooks(commands: readonly string[], files: readonly string[]): string {
  return [
    '# Each backup writes a dump to the volume "backup", saves it, and deletes it.',
    'skep.backup.before: >-',
    ...commands.map((command, index) => `  ${index === 0 ? '' : '&& '}${command}`),
    `skep.backup.after: rm -f ${files.join(' ')}`,
  ].join('\n        ');
}

/** `name` is both the database and its user. The image trusts connections to its Unix socket. */
export function postgresHooks(name: string): string {
  const [roles, dump] = ['/backup/roles.sql', `/backup/${name}.dump`];
  // Backups compress and deduplicate their data, and a compressed dump would change completely each time.
  return dumpHooks(
    [`pg_dumpall -U ${name} --roles-only -f ${roles}`, `pg_dump -U ${name} -Fc -Z0 -f ${dump} ${name}`],
    [roles, dump],
  );
}

/** `VACUUM INTO` reads in one transaction, whereas `.backup` restarts after each write. It does not overwrite a file. */
export function sqliteHooks(directory: string, file: string): string {
  const dump = `/backup/${file}`;
  return dumpHooks(
    [`rm -f ${dump}`, `sqlite3 -readonly -cmd '.timeout 60000' ${directory}/${file} "VACUUM INTO '${dump}'"`],
    [dump],
  );
}

/** The keys of a service that dumps the database `app` of the service `db` every day. They end inside `deploy`. */
export const DUMP_JOB = `init: true
    depends_on:
      db:
        condition: service_healthy
    environment:
      PGHOST: db
      PGUSER: app
    # Only a complete dump gets its final name and expires the old ones.
    command:
      - sh
      - -ec
      - |
        rm -f /dumps/*.part
        name="/dumps/$$(date -u +%FT%H%M%SZ).dump"
        pg_dump -Fc -f "$$name.part" app
        mv "$$name.part" "$$name"
        echo "created $$name"
        find /dumps -name '*.dump' -mtime +7 -exec rm {} +
    secrets:
      - source: password
        target: env:PGPASSWORD
    volumes:
      - dumps:/dumps
    deploy:
      mode: replicated-job
      labels:
        skep.schedule: "0 3 * * *"
        skep.schedule.deadline: 12h
        skep.schedule.timeout: 6h`;
