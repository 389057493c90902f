import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { NextConfig } from 'next';

import { endpointTable } from './tools/endpoint-table.ts';

const SOURCE_FOLDERS = [
  'app',
  'api',
  'components',
  'edit',
  'features',
  'i18n',
  'live',
  'logs',
  'messages',
  'navigation',
  'styles',
  'terminal',
  'ui',
];
const SHARED_FOLDERS = ['kernel', 'model', 'contract', 'compose', 'reasons', 'templates'].map(
  (name) => `../../libs/${name}/src`,
);

function listFiles(folder: string): string[] {
  return readdirSync(folder)
    .sort()
    .map((name) => join(folder, name))
    .flatMap((path) => (statSync(path).isDirectory() ? listFiles(path) : [path]));
}

/** Returns a hash of the sources, so that the build ID is reproducible across machines. */
function computeBuildId(): string {
  const hash = createHash('sha256');
  for (const folder of [...SOURCE_FOLDERS, ...SHARED_FOLDERS]) {
    for (const path of listFiles(join(import.meta.dirname, folder))) {
      hash.update(readFileSync(path));
    }
  }
  return hash.digest('hex').slice(0, 12);
}

const build = computeBuildId();

const config: NextConfig = {
  output: 'export',
  images: { unoptimized: true },
  reactStrictMode: true,
  poweredByHeader: false,
  typescript: { ignoreBuildErrors: true },
  turbopack: { root: join(import.meta.dirname, '../..') },
  generateBuildId: () => build,
  env: { CONSOLE_BUILD: build, CONSOLE_ENDPOINTS: endpointTable() },
  devIndicators: false,
  enablePrerenderSourceMaps: false,
  experimental: {
    // Without this, a link that is followed while the manager is lost leads to the browser's error page.
    useOffline: true,
    optimizePackageImports: ['radix-ui', 'lucide-react'],
    // The server bundle only prerenders the pages and is not shipped, so it needs no minifier and no source maps.
    turbopackMinify: { client: true, server: false },
    turbopackSourceMaps: false,
    turbopackInputSourceMaps: false,
    // Writing this cache takes a quarter of the build, and turbo already skips a build whose sources are unchanged.
    turbopackFileSystemCacheForBuild: false,
  },
};

export default config;
