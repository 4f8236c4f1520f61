using KvStore.Core.Replication.Consistency;

namespace KvStore.Serving.Sessions;

/// <content>Tells which commands need no copy under <c>wait-for-copy = auto</c>.</content>
public sealed partial class ClientSession
{
    /// <summary>Whether its plain writes, or plain reads, stay on their node even if there is a leader.</summary>
    public bool StaysLocal(bool isWrite) =>
        (isWrite ? PreferredLevels.Write : PreferredLevels.Read) == ConsistencyLevel.One;
}
