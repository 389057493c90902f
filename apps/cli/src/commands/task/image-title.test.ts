import { expect, test } from 'vitest';

import { imageTitle } from './image-title.ts';

test.each([
  ['app:latest@sha256:ab', 'app:latest'],
  ['localhost:5000/app:1@sha256:ab', 'localhost:5000/app:1'],
  ['localhost:5000/app@sha256:ab', 'localhost:5000/app@sha256:ab'],
  ['app', 'app'],
])('%s is shown as %s', (image, title) => {
  expect(imageTitle(image)).toBe(title);
});
