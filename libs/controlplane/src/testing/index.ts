export { TinyS3 } from './tiny-s3.ts';
