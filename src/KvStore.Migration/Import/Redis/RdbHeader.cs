using System.Globalization;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Redis;

/// <summary>The start of an RDB file: <c>"REDIS" 4*DIGIT | "VALKEY" 3*DIGIT</c>, the format's version.</summary>
internal static class RdbHeader
{
    public const int Size = 9;

    /// <summary>The advice for a file that cannot be read here although its server can.</summary>
    public const string UseServer = "load it into a server and import from redis://HOST:PORT";

    public const string AppendOnlyFile = "this is part of an append-only file (AOF), not a complete snapshot; "
        + "import the folder that has its manifest, or use --format aof if there are no other parts";

    // Redis 1.0 to 8.10, and Valkey 9.0 to 9.2. Valkey 7 and 8 write Redis's version 11.
    private const int OldestRedis = 1;
    private const int NewestRedis = 15;
    private const int OldestValkey = 80;
    private const int NewestValkey = 81;

    /// <summary>Returns the version.</summary>
    /// <exception cref="DamagedInputException">It is another kind of file, or an unsupported version.</exception>
    public static int Parse(ReadOnlySpan<byte> start)
    {
        var isValkey = start.StartsWith("VALKEY"u8);
        var digitsAt = isValkey ? "VALKEY".Length : "REDIS".Length;
        if (start.Length < Size
            || !(isValkey || start.StartsWith("REDIS"u8))
            || !int.TryParse(start[digitsAt..Size], NumberStyles.None, CultureInfo.InvariantCulture, out var version))
            throw DamagedInputException.AtByte(0, Describe(start));
        var (oldest, newest) = isValkey ? (OldestValkey, NewestValkey) : (OldestRedis, NewestRedis);
        if (version >= oldest && version <= newest)
            return version;
        var age = version > newest ? "newer" : "older";
        throw DamagedInputException.AtByte(
            digitsAt,
            $"RDB version {version} is {age} than the versions that kv reads, {oldest} to {newest}; {UseServer}");
    }

    /// <summary>Whether a file starts with a command or a timestamp, as an AOF without an RDB preamble does.</summary>
    public static bool IsAppendOnlyFile(ReadOnlySpan<byte> start)
    {
        if (start.StartsWith("#TS:"u8))
            return true;
        // Redis skips any annotation.
        while (start is [(byte)'#', ..] && start.IndexOf((byte)'\n') is > 0 and var end)
            start = start[(end + 1)..];
        if (start is not [(byte)'*', .. var count])
            return false;
        // Other line ends are damage, which the reader names.
        var rest = count.TrimStart("0123456789"u8);
        return rest.Length < count.Length && rest.TrimStart(" \t"u8) is [(byte)'\r' or (byte)'\n', .. var next]
            && next.TrimStart("\r\n"u8) is [(byte)'$', ..];
    }

    private static string Describe(ReadOnlySpan<byte> start) => start switch
    {
        [] => "the file is empty",
        [0x1F, 0x8B, ..] => "the file is compressed with gzip; decompress it first",
        _ when IsAppendOnlyFile(start) => AppendOnlyFile,
        _ => "this is not an RDB file: it does not start with REDIS or VALKEY and a version",
    };
}
