import { UpgradeScreen } from '../../../../features/upgrade/upgrade-screen.tsx';

export default function UpgradePage() {
  return <UpgradeScreen />;
}
