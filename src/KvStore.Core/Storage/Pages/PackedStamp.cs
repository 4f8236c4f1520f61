using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Pages;

/// <summary>
/// A version as its difference from the base of a page. All numbers are varints.
/// <code>
/// stamp = ticks after the base &lt;&lt; 3 | flags                                [incarnation]
///       | zigzag(milliseconds after the base) &lt;&lt; 3 | flags | 1,  counter  [incarnation]
/// flags = 2 if the incarnation's index follows, 4 if the stamp is in a name and the member's version is the next tick
/// </code>
/// </summary>
/// <param name="Clock">The version's clock.</param>
/// <param name="Index">Its incarnation, in <see cref="IncarnationIds"/>.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly unsafe record struct PackedStamp(ulong Clock, int Index)
{
    public const int MaxBytes = 3 * Varint.MaxBytes;

    private const int FlagBits = 3;
    private const ulong Far = 1;
    private const ulong OtherIncarnation = 2;
    private const ulong VersionIsNext = 4;

    // Two bytes.
    private const ulong NearTicks = 1 << (14 - FlagBits);
    private const ulong CounterMask = (1UL << HybridClock.CounterBits) - 1;

    public long UnixMs => MillisecondsOf(Clock);

    public PackedStamp Next => this with { Clock = Clock + 1 };

    public static long MillisecondsOf(ulong clock) => (long)(clock >> HybridClock.CounterBits);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static PackedStamp Read(in PageView page, ref byte* at, out bool isVersionNext)
    {
        var first = Varint.Read(ref at);
        var clock = (first & Far) == 0
            ? page.BaseClock + (first >> FlagBits)
            : ((ulong)(MillisecondsOf(page.BaseClock) + Varint.UnZigZag(first >> FlagBits)) << HybridClock.CounterBits)
                | Varint.Read(ref at);
        isVersionNext = (first & VersionIsNext) != 0;
        return new(clock, (first & OtherIncarnation) == 0 ? page.BaseIndex : (int)Varint.Read(ref at));
    }

    /// <summary>Marks the encoded stamp of a name as followed by its member's version.</summary>
    public static void ClearVersionIsNext(byte* stamp) => *stamp &= unchecked((byte)~VersionIsNext);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(in PageView page, ref byte* at, bool isVersionNext = false)
    {
        var flags = (isVersionNext ? VersionIsNext : 0) | (Index == page.BaseIndex ? 0 : OtherIncarnation);
        if (Clock - page.BaseClock < NearTicks)
        {
            Varint.Write(ref at, ((Clock - page.BaseClock) << FlagBits) | flags);
        }
        else
        {
            Varint.Write(ref at, (Varint.ZigZag(UnixMs - MillisecondsOf(page.BaseClock)) << FlagBits) | flags | Far);
            Varint.Write(ref at, Clock & CounterMask);
        }
        if (Index != page.BaseIndex)
            Varint.Write(ref at, (ulong)Index);
    }
}
