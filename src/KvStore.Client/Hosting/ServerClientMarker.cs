namespace KvStore.Client;

/// <summary>Records a call of <c>AddKvStoreClient</c>, so that a node that replaces that client can warn.</summary>
internal sealed class ServerClientMarker;
