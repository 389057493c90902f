export type { Diagnostic } from './diagnostics/diagnostics.ts';
export { exportStack, type ExportInput } from './export/export-stack.ts';
export { stackOfOne } from './export/stack-of-one.ts';
export { folderOf, isRemoteContext } from './files/stack-files.ts';
export {
  COMPOSE_FILE_NAMES,
  OVERRIDE_FILE_NAMES,
  joinTexts,
  locateInTexts,
  type NamedText,
} from './files/joined-texts.ts';
export { formatListing } from './files/listing.ts';
export { findProject, type Project } from './files/project.ts';
export { STACK_FILES, STACK_FOLDER, STACK_IMAGES } from './text/builtin-variables.ts';
export { parseStack, type StackInput, type StackResult, type StackSpecs } from './parse-stack.ts';
export { asRebuild, buildOptionsOf } from './builds/build-options.ts';
export {
  deployedImagesOf,
  formatBuiltImages,
  parseBuiltImages,
  type BuiltImages,
} from './builds/built-images.ts';
export type { BuildRecipe, StackBuild } from './builds/builds.ts';
export type { PayloadSpec } from './specs/payload-spec.ts';
export { parseShortPort } from './specs/short-syntax.ts';
export { withoutSecrets, type StoredText } from './files/stored-text.ts';
export { describeUnset, parseEnvFile } from './text/env-file.ts';
export { variablesBudget } from './text/limits.ts';
export { parseTemplate, type TemplateResult } from './template/parse-template.ts';
export { listNames, mergeServices } from './diagnostics/warnings.ts';
export { canonicalSource, isWithinSource, type DeployedDirectories } from './specs/directory-locations.ts';
export { settingsSchema } from './settings/json-schema.ts';
export {
  hasSopsMac,
  parseSopsValue,
  renderSopsFile,
  renderSopsVariable,
  type SopsFile,
  type SopsVariable,
} from './files/sops-file.ts';
