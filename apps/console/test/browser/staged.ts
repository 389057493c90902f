import { expect, type Locator, type Page } from '@playwright/test';

export const stagedBar = (page: Page): Locator => page.getByRole('region', { name: 'Staged changes' });

/** Confirms the open review, and waits until nothing is staged. */
export async function confirmReview(page: Page): Promise<void> {
  await page.getByRole('dialog').getByRole('button', { name: 'Deploy', exact: true }).click();
  await expect(page.getByRole('dialog')).toBeHidden();
  await expect(stagedBar(page)).toBeHidden();
  await expect(page).not.toHaveURL(/tab=/);
}

export async function deployStaged(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Review and deploy' }).click();
  await confirmReview(page);
}
