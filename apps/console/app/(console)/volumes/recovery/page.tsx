import { RecoveryScreen } from '../../../../features/volumes/recovery/recovery-screen.tsx';

export default function RecoveryPage() {
  return <RecoveryScreen />;
}
