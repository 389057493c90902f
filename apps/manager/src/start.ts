// Native code is outside the bundle, so an upgrade could replace it before its first use.
import '@node-rs/argon2';
// The order of evaluation across chunks is unspecified, and decorators need this first.
import 'reflect-metadata';

import { holdProgramFiles } from '@skep/io/program-files';

holdProgramFiles(import.meta.url);
await import('./main.ts');
