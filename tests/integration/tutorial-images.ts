import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { postgresBinaries } from '@skep/lab';

/*
 * Build contexts for stand-ins of the tutorial's images, because a lab cannot reach Docker Hub. They implement the
 * documented settings of the originals that the tutorial uses.
 */

const POSTGRES_ENTRYPOINT = `#!/bin/sh -e
chown 70:70 "$PGDATA" && chmod 700 "$PGDATA"
export PASSWORD="$(cat "$POSTGRES_PASSWORD_FILE")"
exec su postgres -c '
  if [ ! -f "$PGDATA/PG_VERSION" ]; then
    echo "$PASSWORD" | "$BIN/initdb" --no-sync --wal-segsize=1 --pwfile=/dev/fd/0 --auth-host=scram-sha-256
    echo host all all all scram-sha-256 >>"$PGDATA/pg_hba.conf"
  fi
  exec "$BIN/postgres" -c listen_addresses=0.0.0.0 -c shared_buffers=1MB -c jit=off'
`;

/** Copies programs of the host with their libraries, and other files, to the same paths below `root`. */
export function copyPrograms(root: string, programs: readonly string[], files: readonly string[] = []): void {
  const libraries = execFileSync('ldd', programs, { encoding: 'utf8' }).match(/\/\S+(?= \(0x)/g) ?? [];
  mkdirSync(root, { recursive: true });
  execFileSync('cp', ['-rL', '--parents', ...new Set([...programs, ...libraries, ...files]), root]);
}

/** Writes the context of an image with the host's PostgreSQL package. */
export function writePostgresContext(directory: string, baseImage: string): void {
  const bin = postgresBinaries();
  const programs = ['postgres', 'initdb', 'psql', 'pg_isready', 'pg_dump', 'pg_dumpall'].map((name) =>
    join(bin, name),
  );
  const modules = ['plpgsql.so', 'dict_snowball.so'].map((name) => join(bin, '../lib', name));
  const share = join(bin, '..').replace('/lib/', '/share/');
  const root = join(directory, 'root');
  copyPrograms(root, programs, [...modules, share]);
  writeFileSync(join(root, 'entrypoint'), POSTGRES_ENTRYPOINT, { mode: 0o755 });
  writeFileSync(
    join(directory, 'Dockerfile'),
    `FROM ${baseImage}
COPY root /
ENV BIN=${bin} PATH=/bin:${bin} PGDATA=/var/lib/postgresql/data
RUN echo postgres:x:70:70::/tmp:/bin/sh >>/etc/passwd && mkdir -pm 777 /var/run/postgresql /usr/share/zoneinfo
STOPSIGNAL SIGINT
ENTRYPOINT ["/entrypoint"]
`,
  );
}

/** Reports the version, and whether the database accepts connections under its service name. */
const ADMINER_PAGE = `#!/bin/sh
nc -w 2 "$ADMINER_DEFAULT_SERVER" 5432 -e true && database=reachable
printf 'Content-Type: text/plain\\r\\n\\r\\nversion %s, database %s\\n' "$VERSION" "\${database:-unreachable}"
`;

/** Writes the context of a web server on port 8080. The build argument `VERSION` is shown on its page. */
export function writeAdminerContext(directory: string, baseImage: string): void {
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'index.cgi'), ADMINER_PAGE, { mode: 0o755 });
  writeFileSync(
    join(directory, 'Dockerfile'),
    `FROM ${baseImage}
COPY index.cgi /www/cgi-bin/
ARG VERSION
ENV VERSION=$VERSION
STOPSIGNAL SIGKILL
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]
`,
  );
}
