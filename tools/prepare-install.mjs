// npm's `prepare` script. It runs in a temporary clone when Skep is installed from git, and also after every `npm ci`
// in a checkout. Both get PostgreSQL, but only the first needs a build.
// Plain JavaScript: it runs on whatever Node started npm.
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = realpathSync(fileURLToPath(new URL('..', import.meta.url)));

/**
 * During an install from git, npm's prefix is outside the clone. In a checkout, it is the checkout or a subdirectory.
 */
const prefix = process.env.npm_config_local_prefix ?? ROOT;
const isClone = !`${realpathSync(prefix)}/`.startsWith(`${ROOT}/`);

if (isClone) {
  if (process.env.npm_config_global === 'true') {
    removeLinkToClone();
    // The following npm commands operate on the clone.
    process.env.npm_config_global = 'false';
    delete process.env.npm_config_prefix;
  }
  const { build, installPackages, reportSetupErrors } = await import('./prepare.mjs');
  const discardLog = () => undefined;
  await reportSetupErrors(async () => {
    if (!existsSync(join(ROOT, 'node_modules/.bin/turbo'))) {
      await installPackages(discardLog);
    }
    await build(discardLog);
  });
}

if (process.platform === 'linux') {
  const { unpackPostgres } = await import('./prepare.mjs');
  // A failure is not fatal: workers and the CLI need no database, and a manager can run the host's PostgreSQL.
  await unpackPostgres(console.error).catch((error) => console.error(error.message));
}

/**
 * For a global install from git, many npm versions first link the clone itself globally instead of installing its
 * dependencies. The package would be unpacked through that link and deleted with the clone.
 */
function removeLinkToClone() {
  const installed = join(process.env.npm_config_global_prefix ?? '', 'lib/node_modules/skep');
  const isLink = lstatSync(installed, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  if (isLink && existsSync(installed) && realpathSync(installed) === ROOT) {
    unlinkSync(installed);
    mkdirSync(installed);
  }
}
