using KvStore.Core.Replication.Writes;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Pipeline;

/// <summary>Keeps the replies to a script's calls within the request's memory. They never wait.</summary>
internal sealed class ScriptReplyClaim(MemoryAccount account) : IReplyClaim
{
    /// <summary>In the buffer, and as the script's values.</summary>
    private const long CopiesOfReply = 2;

    private int _heldBytes;

    public void Admit(int sizeBytes, int valueBytes, bool isDirect) =>
        account.Charge((CopiesOfReply * sizeBytes) + _heldBytes);

    public void OnResized(int sizeBytes) => _heldBytes = sizeBytes;
}
