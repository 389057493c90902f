export { run, must, type CommandResult } from '../lab/command.ts';
export { Host } from '../lab/host.ts';
export { Lab, type HostReport, type LabReport, type UpOptions } from '../lab/lab.ts';
export { callSocket, mustCall, type LocalResponse } from '../lab/local-api.ts';
export { REGISTRY, SAMPLE_IMAGE, labPaths } from '../lab/paths.ts';
export { recordProcess, waitUntil } from '../lab/processes.ts';
export { CHECKOUT } from '../lab/program.ts';
export { copyProgram } from '../lab/readable-program.ts';
export { pushSample } from '../lab/registry.ts';
