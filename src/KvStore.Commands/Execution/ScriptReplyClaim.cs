using KvStore.Core.Replication.Writes;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>Keeps the replies to a script's calls within the request's memory. They never wait.</summary>
internal sealed class ScriptReplyClaim(MemoryAccount account) : IReplyClaim
{
    private int _heldBytes;

    public void Admit(int sizeBytes, int valueBytes, bool isDirect) => account.Charge((long)sizeBytes + _heldBytes);

    public void OnResized(int sizeBytes) => _heldBytes = sizeBytes;
}
