using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace KvStore.Scripting.Native;

/// <summary>
/// Feeds a script to Lua's compiler in pieces, and ends the input when the time is up. The compiler calls no hooks,
/// and takes quadratic time for some texts, such as a long chain of <c>elseif</c>.
/// </summary>
internal unsafe struct SourceReader(byte* source, int length)
{
    // Compiled in milliseconds, even at the end of such a chain.
    private const int PieceBytes = 4096;

    private readonly byte* _source = source;
    private readonly int _length = length;
    private int _position;

    /// <summary>True when the compiler did not get the whole text.</summary>
    public bool HasTimedOut { get; private set; }

    /// <summary>Lua's <c>lua_Reader</c>.</summary>
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    public static byte* Read(nint state, SourceReader* reader, nuint* size)
    {
        var start = reader->_position;
        var count = Math.Min(reader->_length - start, PieceBytes);
        reader->HasTimedOut |= start > 0 && count > 0 && LuaStateHandle.MachineOf(state).Clock.MustStop();
        if (reader->HasTimedOut)
            count = 0;
        reader->_position += count;
        *size = (nuint)count;
        return reader->_source + start;
    }
}
