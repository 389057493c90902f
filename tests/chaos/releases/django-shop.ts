import { appendFileSync, cpSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { DeploymentView } from '@skep/contract';
import { hostOf } from '@skep/kernel';
import { debianLayer, mustCall, type CommandResult, type LayerRecipe } from '@skep/lab';

import type { LabFixture } from '../../integration/lab-fixture.ts';
import { PROGRAMS, PYTHON_MODULE, TEMPLATE_IMAGES } from '../shop.ts';
import { composeFile, type Release } from './compose-file.ts';

const DJANGO: LayerRecipe = {
  ...PROGRAMS,
  packages: [
    ...PROGRAMS.packages,
    ...['django', 'asgiref', 'sqlparse', 'tz', 'distutils'].map((name) => `python3-${name}`),
  ],
  programs: [...PROGRAMS.programs, `/usr/lib/python3.11/lib-dynload/_ssl.${PYTHON_MODULE}`],
  files: [...PROGRAMS.files, ...['tzdata.zi', 'zone1970.tab'].map((name) => `/usr/share/zoneinfo/${name}`)],
  excluded: [...PROGRAMS.excluded, 'django/contrib', 'django/conf/locale/*/*', 'pytz/zoneinfo'],
};

const TIMEOUT_MS = 75_000;

export interface Outcome extends CommandResult {
  readonly hasTimedOut: boolean;
  /** The record that the command has added. A rejected file has none. */
  readonly deployment: DeploymentView | undefined;
}

/** The application under test: Django behind a domain, with migrations on PostgreSQL. */
export class DjangoShop {
  /** The operations of the migrations that good releases have added. */
  readonly migrations: string[] = [];
  readonly #fixture: LabFixture;

  constructor(fixture: LabFixture) {
    this.#fixture = fixture;
  }

  /** Builds the base images on h1, and gives every host their layer, so that no deadline includes that transfer. */
  async buildImages(): Promise<void> {
    const repository = `${this.#fixture.report.registry}/shop`;
    await this.#fixture.dockerOk('h1', 'import', debianLayer(DJANGO), 'debian-programs');
    for (const stage of ['base', 'postgres']) {
      await this.#fixture.swarmOk(
        'h1',
        `build --tag ${repository}/${stage} --target ${stage}`,
        TEMPLATE_IMAGES,
      );
    }
    await this.#fixture.swarmOk('h1', `image push --from h1 --all-nodes ${repository}/base`);
  }

  /** Writes the project of a release, deploys it and waits for the result. */
  deploy(release: Release, version: string, replicas: number): Promise<Outcome> {
    const { folder, report } = this.#fixture;
    const project = mkdtempSync(join(folder, 'release-'));
    cpSync(join(import.meta.dirname, 'app'), project, { recursive: true });
    appendFileSync(join(project, 'Dockerfile'), release.instruction ?? '');
    writeMigrations(join(project, 'shop/migrations'), this.migrations.concat(release.migration ?? []));
    writeFileSync(
      join(project, 'compose.yaml'),
      JSON.stringify(composeFile(release, version, replicas), null, 2),
    );
    writeFileSync(
      join(project, '.env'),
      `REGISTRY=${report.registry}\nREGISTRY_HOST=${hostOf(report.registry)}\nDB_PASSWORD=only-for-this-test\n`,
    );
    return this.#run(`stack deploy -c ${project}/compose.yaml`);
  }

  rollBack(): Promise<Outcome> {
    return this.#run('stack rollback');
  }

  async #run(command: string): Promise<Outcome> {
    const before = await this.#latestDeployment();
    const startMs = performance.now();
    const result = await this.#fixture.swarm('h1', `${command} --timeout ${String(TIMEOUT_MS)}ms shop`);
    const after = await this.#latestDeployment();
    return {
      ...result,
      hasTimedOut: performance.now() - startMs >= TIMEOUT_MS,
      deployment: after?.id === before?.id ? undefined : after,
    };
  }

  async #latestDeployment(): Promise<DeploymentView | undefined> {
    const request = { method: 'GET', path: '/api/v1/deployments?kind=stack&limit=1' };
    const page = await mustCall(this.#fixture.lab.host('h1').paths.apiSocket, request);
    return (page as { items: DeploymentView[] }).items[0];
  }
}

function writeMigrations(directory: string, operations: readonly string[]): void {
  let previous = '0001_initial';
  for (const [index, operation] of operations.entries()) {
    const name = `${String(index + 2).padStart(4, '0')}_release`;
    const text = `import os, time
from django.db import migrations, models

class Migration(migrations.Migration):
    dependencies = [("shop", "${previous}")]
    operations = [${operation}]
`;
    writeFileSync(join(directory, `${name}.py`), text);
    previous = name;
  }
}
