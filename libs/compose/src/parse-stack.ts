import { ownValue, withLineFeeds } from '@skep/kernel';
import { Budget } from '@skep/kernel/budget';
import { PLAIN_LIMITS, NetworkSpec, ObjectName, ServiceSpec } from '@skep/model';
import { parseConstraint } from '@skep/model/constraint';
import { UNCHANGED } from '@skep/model/unchanged';
import type { z } from 'zod';

import { buildsOf, type StackBuild } from './builds/builds.ts';
import { builtImagesOf, builtNamesOf } from './builds/built-images.ts';
import { imageOf, isImageName } from './builds/image-name.ts';
import {
  DIAGNOSTICS_MAX,
  formatPath,
  toDiagnostic,
  type Diagnostic,
  type DocumentPath,
  type Finding,
  type Report,
} from './diagnostics/diagnostics.ts';
import { LimitFinding, limitedAt } from './diagnostics/limit-finding.ts';
import { groupWarnings } from './diagnostics/warnings.ts';
import { ComposeLoader } from './files/compose-loader.ts';
import { withActiveProfiles } from './files/profiles.ts';
import { parseSopsValue } from './files/sops-file.ts';
import { StackFiles } from './files/stack-files.ts';
import { toStoredText, type StoredText } from './files/stored-text.ts';
import { withSettingLabels } from './settings/nested-settings.ts';
import { composeFile, type ComposeFile, type ComposeService } from './shape/compose-file.ts';
import { BundledFiles, deployedFilesOf } from './specs/bundled-files.ts';
import { DataDirectories } from './specs/data-directories.ts';
import { DirectoryLocations, type DeployedDirectories } from './specs/directory-locations.ts';
import { EncryptedFiles } from './specs/encrypted-files.ts';
import { fieldPositionsOf, hostAccessPositionsOf, type FieldPositions } from './specs/field-positions.ts';
import { sourceOf } from './specs/field-sources.ts';
import { withImpliedVolumes } from './specs/implied-volumes.ts';
import { checkVolumes, relativeBindsOf } from './specs/mounts.ts';
import { toNetworks, type StackNetwork } from './specs/networks.ts';
import type { PayloadSpec } from './specs/payload-spec.ts';
import { toPayloads } from './specs/payloads.ts';
import { relationsOf } from './specs/relations.ts';
import { findDataDirectories } from './specs/relative-mounts.ts';
import { oneShotCandidates, toServiceSpec } from './specs/service.ts';
import { resolveSidecars } from './specs/sidecars.ts';
import { checkSingleService } from './specs/single-service.ts';
import { spendOnSpec } from './specs/spec-size.ts';
import type { StackContext } from './specs/stack-context.ts';
import { PROJECT_NAME } from './text/builtin-variables.ts';
import { stackBudget } from './text/limits.ts';
import type { VariableNames, Variables } from './tree/interpolate.ts';
import { isExtension, locationAt, type Tree } from './tree/tree.ts';
import { YamlText } from './tree/yaml-text.ts';

/** Maximum length of a Compose file, in characters. */
export const STACK_TEXT_MAX = 1024 * 1024;

/** Maximum total of services, networks, secrets and configs in a stack. */
const OBJECTS_MAX = 1000;

const MESSAGES_LENGTH_MAX = 64 * 1024 * 1024;

export interface StackInput {
  readonly name: string;
  /** For the file of a single service: the service's name in the cluster. The file may then define no other objects. */
  readonly service?: string;
  /** The Compose file. Multiple documents, separated by `---`, are merged like multiple files. */
  readonly text: string;
  readonly variables?: Readonly<Record<string, string>>;
  /**
   * The files that the Compose file refers to, by their path as written or relative to the stack's directory. A key
   * `path/` holds the listing of a mounted path; see listing.ts. If absent, mounted files keep their deployed content.
   */
  readonly files?: Readonly<Record<string, Uint8Array>>;
  /**
   * The stack's existing secrets and configs, each with its `FILE_LABEL`. One whose data is not given stays
   * unchanged. If absent, {@link UNCHANGED} is accepted without a check.
   */
  readonly kept?: ReadonlyMap<string, string | undefined>;
  /** Where the stack's data already is. If absent, relative paths resolve as in a first deploy. */
  readonly directories?: DeployedDirectories;
  /** The caller builds the images, so the `build` sections are parsed and validated. */
  readonly isBuilding?: boolean;
}

/** The cluster objects of a stack. They refer to each other by name. */
export interface StackSpecs {
  readonly name: string;
  readonly services: readonly ServiceSpec[];
  /** Names of the services that are not restarted after exit code 0 although their spec has no restart policy. */
  readonly oneShotCandidates: readonly string[];
  readonly failureAction?: 'rollback' | undefined;
  readonly networks: readonly StackNetwork[];
  readonly secrets: readonly PayloadSpec[];
  readonly configs: readonly PayloadSpec[];
  readonly hostAccessPositions: FieldPositions;
  /** Source positions for errors that only the cluster detects, by `<service> <field>`. */
  readonly fieldPositions: FieldPositions;
  readonly variables: readonly string[];
  /** The names of the input files that were used. */
  readonly files: readonly string[];
  /** The names of the images that `build` produces, by service key. */
  readonly builtNames: ReadonlyMap<string, string>;
  /** Empty unless `isBuilding` is set. */
  readonly builds: readonly StackBuild[];
  /** The Compose file and variables without secrets, safe to store. */
  readonly stored: StoredText;
}

/**
 * `missing` lists the referenced files that were not provided; some may be optional. An entry `path/` requests the
 * {@link formatListing} of that path.
 */
export type StackResult = {
  readonly diagnostics: readonly Diagnostic[];
  readonly missing: readonly string[];
} & ({ readonly ok: true; readonly stack: StackSpecs } | { readonly ok: false });

/**
 * Converts a Compose file to the specs of a stack. It reports all problems at once, each with line and column. A
 * setting that behaves differently in a cluster is a warning; one that cannot work or is unsafe is an error.
 */
export function parseStack(input: StackInput): StackResult {
  if (input.text.length > STACK_TEXT_MAX) {
    return failure('the Compose file is larger than 1 MiB');
  }
  try {
    return readStack(input);
  } catch (error) {
    if (error instanceof LimitFinding && error.finding.place !== undefined) {
      return { ok: false, diagnostics: [toDiagnostic(error.finding, error.finding.place)], missing: [] };
    }
    if (error instanceof RangeError) {
      return failure('the Compose file is too large or too deeply nested');
    }
    throw error;
  }
}

function readStack(input: StackInput): StackResult {
  const { name, kept, isBuilding = false } = input;
  const variables: Variables = { [PROJECT_NAME]: name, ...input.variables };
  // A variable may be named `constructor`.
  Object.setPrototypeOf(variables, null);
  const source = new YamlText(withLineFeeds(input.text));
  const names: VariableNames = { open: new Set(), secret: new Set() };
  const findings: Finding[] = [...nameFindings(name)];
  // Each of many messages can quote the same long name.
  const messages = new Budget(MESSAGES_LENGTH_MAX, 'the Compose file has too many errors and warnings');
  const report: Report = (finding) => {
    const { path, place = source.start() } = finding;
    limitedAt({ path: [], place }, () => messages.spend(finding.message.length + formatPath(path).length));
    findings.push(finding);
  };
  const deployedFiles = input.files === undefined && kept !== undefined ? deployedFilesOf(kept) : [];
  const files = new StackFiles(input.files ?? {}, deployedFiles);
  const budget = stackBudget();
  const merged = new ComposeLoader({ files, names, report, budget, isBuilding }).read(source, {
    folder: '',
    variables,
  });
  const variable = (key: string): string | undefined => {
    names.open.add(key);
    return ownValue(variables, key);
  };
  const active = merged && withActiveProfiles(merged, { variable, report });
  const root = active && withSettingLabels(active, report);
  const finish = (stack?: () => StackSpecs): StackResult => {
    const specs = root && stack && withLimitLocation(root, stack);
    findings.push(...encryptedVariables(names, variables));
    const diagnostics = resolveFindings(root, source, findings);
    const { missing } = files;
    return specs === undefined || diagnostics.some(({ severity }) => severity === 'error')
      ? { ok: false, diagnostics, missing }
      : { ok: true, diagnostics, missing, stack: specs };
  };
  if (root === undefined) {
    return finish();
  }
  rejectMisplacedPlaceholders(root, input, report);
  const file = composeFile({ tree: root, path: [] }, report) ?? {};
  const tooMany = tooManyObjects(file);
  if (tooMany !== undefined) {
    report({ severity: 'error', path: [], message: tooMany });
    return finish();
  }
  return finish(() => {
    const bundled = new BundledFiles();
    const builds = isBuilding ? buildsOf({ root, file, stackName: name, variables, report }) : [];
    limitedAt({ path: ['services'], atKey: true }, () => spendOnSpec(builds, stackBudget()));
    const binds = relativeBindsOf(file);
    const context: StackContext = {
      relations: relationsOf(file),
      stackName: name,
      service: input.service,
      file: withImpliedVolumes(file, report),
      variables,
      variable,
      files,
      builtImages: builtImagesOf(file, name, variable),
      bundled,
      encrypted: new EncryptedFiles(name),
      data: new DataDirectories(),
      locations: new DirectoryLocations(binds, file['x-skep']?.data_directories, input.directories),
      kept,
      report,
      budget,
    };
    findDataDirectories(binds, context);
    return toStackSpecs(context, (services) => ({
      hostAccessPositions: hostAccessPositionsOf(root, [...(file.services?.keys() ?? [])], services),
      fieldPositions: fieldPositionsOf(root, [...(file.services?.keys() ?? [])], services),
      variables: [...names.open, ...names.secret].sort(),
      files: files.used,
      builtNames: builtNamesOf(file, name),
      builds,
      stored: toStoredText(source, names, input.variables ?? {}),
    }));
  });
}

/** Adds the location in the merged document to a limit that has only a path. @throws LimitFinding */
function withLimitLocation<T>(root: Tree, work: () => T): T {
  try {
    return work();
  } catch (error: unknown) {
    if (!(error instanceof LimitFinding)) {
      throw error;
    }
    const { path, atKey, place = locationAt(root, path, atKey) } = error.finding;
    throw new LimitFinding(error.message, { path, place });
  }
}

/** Locates the findings and sorts them: errors, dangerous warnings, then the other warnings, each in file order. */
function resolveFindings(
  root: Tree | undefined,
  source: YamlText,
  findings: readonly Finding[],
): Diagnostic[] {
  const { error = [], warning = [] } = Object.groupBy(findings, ({ severity }) => severity);
  const seen = new Set<string>();
  return [...error, ...groupWarnings(warning)]
    .map((finding) => {
      const found = root === undefined ? source.start() : locationAt(root, finding.path, finding.atKey);
      return toDiagnostic(finding, finding.place ?? found);
    })
    .filter(({ file = '', line, column, message }) => {
      const key = `${file}:${String(line)}:${String(column)} ${message}`;
      return !seen.has(key) && seen.add(key);
    })
    .sort(
      (a, b) =>
        rankOf(a) - rankOf(b) ||
        compare(a.file ?? '', b.file ?? '') ||
        a.line - b.line ||
        a.column - b.column,
    )
    .slice(0, DIAGNOSTICS_MAX);
}

const rankOf = ({ severity, isDangerous }: Diagnostic): number =>
  severity === 'error' ? 0 : isDangerous === true ? 1 : 2;

const compare = (a: string, b: string): number => (a === b ? 0 : a < b ? -1 : 1);

/** An interpolated value appears in specs and plans, so it is never decrypted. */
function encryptedVariables({ open, secret }: VariableNames, variables: Variables): Finding[] {
  return [...new Set([...open, ...secret])]
    .filter((name) => parseSopsValue(ownValue(variables, name) ?? '') !== undefined)
    .map((name) => ({
      severity: 'error',
      path: [],
      message: `variable ${name} is encrypted with SOPS, so it cannot be interpolated; list its file under env_file instead`,
    }));
}

function tooManyObjects({ services, networks, secrets, configs }: ComposeFile): string | undefined {
  const count = [services, networks, secrets, configs].reduce(
    (sum, objects) => sum + (objects?.size ?? 0),
    0,
  );
  return count > OBJECTS_MAX
    ? `the stack has ${String(count)} services, networks, secrets and configs, but the limit is ${String(OBJECTS_MAX)}; split it into several stacks`
    : undefined;
}

/**
 * {@link UNCHANGED} is valid only as the content of a secret or config. Anywhere else it would be deployed literally.
 */
function rejectMisplacedPlaceholders(root: Tree, { text, variables }: StackInput, report: Report): void {
  if (![text, ...Object.values(variables ?? {})].some((value) => value.includes(UNCHANGED))) {
    return;
  }
  const visit = (tree: Tree, path: DocumentPath): void => {
    if (tree.kind === 'map') {
      for (const [key, { value }] of tree.entries) {
        if (!isExtension(path, key)) {
          visit(value, [...path, key]);
        }
      }
    } else if (tree.kind === 'list') {
      tree.items.forEach((item, index) => visit(item, [...path, index]));
    } else if (tree.text.includes(UNCHANGED)) {
      const [kind, , key] = path;
      const isPayload = path.length === 3 && (kind === 'secrets' || kind === 'configs') && key === 'content';
      if (!isPayload || tree.text.trim() !== UNCHANGED) {
        const message = `${UNCHANGED} is a placeholder that is only valid as the content of a secret or config; enter the value again`;
        report({ severity: 'error', path, message });
      }
    }
  };
  visit(root, []);
}

function toStackSpecs(
  context: StackContext,
  metadataOf: (
    services: readonly ServiceSpec[],
  ) => Pick<
    StackSpecs,
    'hostAccessPositions' | 'fieldPositions' | 'variables' | 'files' | 'builtNames' | 'builds' | 'stored'
  >,
): StackSpecs {
  const { file, report, stackName } = context;
  if (file.services === undefined || file.services.size === 0) {
    report({ severity: 'error', path: ['services'], message: 'a stack needs at least one service' });
  }
  checkSingleService(context);
  // The result has its own limit, because a setting can be copied to other services, as by `volumes_from`.
  const output = stackBudget();
  const specs = [...(file.services ?? [])].map(([key, service]) => {
    checkService(key, service, context);
    const path = ['services', key];
    return limitedAt({ path, atKey: true }, () => {
      const spec = toServiceSpec(key, service, context);
      spendOnSpec(spec, output);
      return validate(ServiceSpec, spec, path, report);
    });
  });
  const services = resolveSidecars(specs, context);
  checkVolumes(services, context);
  const attached = new Set(services.flatMap(({ task }) => (task.networks ?? []).map(({ target }) => target)));
  const networks = toNetworks(attached, context);
  networks.forEach(({ key, spec }) => {
    validate(NetworkSpec, spec, ['networks', key], report);
  });
  return {
    name: stackName,
    services,
    oneShotCandidates: oneShotCandidates(services, context),
    ...(file['x-skep']?.failure_action === 'rollback' ? { failureAction: 'rollback' } : {}),
    networks,
    secrets: toPayloads('secrets', context),
    configs: toPayloads('configs', context),
    ...metadataOf(services),
  };
}

function checkImage(key: string, service: ComposeService, context: StackContext): void {
  const { stackName, builtImages, report } = context;
  const { image, build, extends: base } = service;
  const path = ['services', key];
  const name = imageOf(key, service, stackName);
  if (name !== '' && !isImageName(name)) {
    const remedy = image === undefined ? 'set image to a lowercase name:tag' : 'use a lowercase name:tag';
    const message = `"${name.slice(0, 80)}" is not a valid image name; ${remedy}`;
    report({ severity: 'error', path: image === undefined ? path : [...path, 'image'], message });
  }
  if (build !== undefined) {
    if (builtImages.has(name)) {
      return;
    }
    // The CLI recognises this warning by the prefix "build: ".
    const message = `build: this deploy builds no images, so nodes pull ${name} from a registry or another node; to build it, run "swarm stack deploy", or "swarm stack git --build" for a stack from Git`;
    const summary =
      'build: this deploy builds no images; push these images, or build them with "swarm stack deploy" or "swarm stack git --build"';
    report({
      severity: 'warning',
      path: [...path, 'build'],
      code: 'not_built',
      atKey: true,
      message,
      group: { summary, subject: name },
    });
  } else if (image === undefined && base === undefined) {
    report({ severity: 'error', path, message: 'image is required; set image or build' });
  }
}

function checkService(key: string, service: ComposeService, context: StackContext): void {
  const { file, relations, report } = context;
  const path = ['services', key];
  checkImage(key, service, context);
  for (const [index, constraint] of (service.deploy?.placement?.constraints ?? []).entries()) {
    const parsed = parseConstraint(constraint);
    if (!parsed.ok) {
      const at = [...path, 'deploy', 'placement', 'constraints', index];
      report({ severity: 'error', path: at, message: parsed.error.message });
    }
  }
  for (const [name, { required }] of service.depends_on ?? []) {
    if (file.services?.has(name) !== true && required !== false) {
      const message = `service "${name}" is not defined in this stack`;
      report({ severity: 'error', path: [...path, 'depends_on'], message });
    }
  }
  if (relations.inCycle.has(key)) {
    const message = `dependency cycle: ${key} depends on itself, directly or through other services`;
    report({ severity: 'error', path: [...path, 'depends_on'], message });
  }
}

/** Validates a converted object against the model's schema, and reports each issue at its source position. */
function validate<S extends z.ZodType>(
  schema: S,
  value: z.infer<S>,
  path: DocumentPath,
  report: Report,
): z.infer<S> {
  const result = schema.safeParse(value, PLAIN_LIMITS);
  for (const issue of result.success ? [] : result.error.issues) {
    const steps = issue.path.filter((step): step is string | number => typeof step !== 'symbol');
    // checkImage reports image errors.
    if (steps.join('.') !== 'task.container.image') {
      const at = path[0] === 'services' ? [...path, ...sourceOf(steps)] : path;
      const prefix = steps.length > 0 && at.length === path.length ? `${steps.join('.')}: ` : '';
      report({ severity: 'error', path: at, message: `${prefix}${issue.message}` });
    }
  }
  return value;
}

function nameFindings(name: string): Finding[] {
  const result = ObjectName.safeParse(name);
  const message = `stack name "${name}": ${result.error?.issues[0]?.message ?? 'invalid'}`;
  return result.success ? [] : [{ severity: 'error', path: [], message }];
}

function failure(message: string): StackResult {
  const position = { line: 1, column: 1, endLine: 1, endColumn: 1, path: '' };
  return { ok: false, diagnostics: [{ severity: 'error', ...position, message }], missing: [] };
}
