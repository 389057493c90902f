import { RecoveryScreen } from '../../../../features/volumes/recovery-screen.tsx';

export default function RecoveryPage() {
  return <RecoveryScreen />;
}
