export { TestAcme } from './test-acme.ts';
export { TinyS3 } from './tiny-s3.ts';
export { GitServer } from './git-server.ts';
