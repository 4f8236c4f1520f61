using System.Runtime.InteropServices;

namespace KvStore.Core.Storage;

/// <summary>How clients used a key on the server that it comes from. The default knows nothing.</summary>
/// <param name="IdleSeconds">The time since its last use, at least 0. It is ignored under an LFU policy.</param>
/// <param name="Frequency">The logarithmic count of its uses. It is ignored under other policies.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct PastUse(long? IdleSeconds, byte? Frequency)
{
    /// <summary>True if it has either.</summary>
    public bool IsKnown => IdleSeconds is not null || Frequency is not null;
}
