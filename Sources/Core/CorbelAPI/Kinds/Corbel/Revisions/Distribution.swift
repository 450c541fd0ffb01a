/// The Kubernetes distribution on the hosts.
public enum Distribution: String, CaseIterable, FieldValue {
    /// Palette eXtended Kubernetes Edge (PXK-E).
    case kubeadm
    case k3s
    case rke2
    case canonical
}
