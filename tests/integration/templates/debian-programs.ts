import type { LayerRecipe } from '@skep/lab';

const inDirectory = (directory: string, names: string): string[] =>
  names.split(' ').map((name) => `${directory}/${name}`);

/** The programs of the test images, which all share this layer. */
export const DEBIAN_PROGRAMS: LayerRecipe = {
  packages: [
    ...['nginx', 'caddy', 'curl', 'redis-server', 'redis-tools', 'postgresql-15', 'postgresql-client-15'],
    ...['mariadb-server', 'mariadb-server-core', 'mariadb-client', 'mariadb-client-core'],
    ...[
      'wordpress',
      'wordpress-theme-twentytwentythree',
      'apache2-bin',
      'apache2-utils',
      'libapache2-mod-php8.2',
      'php8.2-mysql',
    ],
    ...['prometheus', 'prometheus-node-exporter', 'tzdata'],
  ],
  unusedLibraries: ['libjs-', 'libllvm', 'libz3', 'libperl', 'libx265', 'libsvtav1', 'libaom', 'libnss3'],
  programs: [
    ...inDirectory('/usr/sbin', 'nginx apache2 mariadbd'),
    ...inDirectory(
      '/usr/bin',
      'caddy curl htpasswd redis-server redis-cli mariadb mariadb-dump my_print_defaults',
    ),
    ...inDirectory('/usr/bin', 'prometheus prometheus-node-exporter'),
    ...inDirectory(
      '/usr/lib/postgresql/15/bin',
      'postgres initdb psql pg_isready pg_dump pg_dumpall pg_restore',
    ),
    '/usr/lib/apache2/modules/libphp8.2.so',
  ],
  files: [
    ...inDirectory('/usr/lib/apache2/modules', 'mod_mpm_prefork.so mod_authz_core.so mod_dir.so'),
    ...inDirectory(
      '/usr/lib/apache2/modules',
      'mod_auth_basic.so mod_authn_core.so mod_authn_file.so mod_authz_user.so',
    ),
    ...inDirectory('/usr/lib/php/20220829', 'mysqlnd.so mysqli.so'),
    ...inDirectory('/usr/lib/postgresql/15/lib', 'plpgsql.so dict_snowball.so'),
    ...inDirectory('/usr/share', 'postgresql mysql wordpress zoneinfo/UTC'),
    '/usr/bin/mariadb-install-db',
  ],
  // Manuals, WordPress's scripts for browsers, and its links to other packages.
  excluded: ['15/man', 'wp-includes/js', 'wp-admin/js', 'wp-includes/ID3', 'ca-bundle.crt', '.htaccess'],
};
