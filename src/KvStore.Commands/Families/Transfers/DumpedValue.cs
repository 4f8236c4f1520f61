using System.Text;

namespace KvStore.Commands.Families.Transfers;

/// <summary>The types of values that dumps hold and this store knows, by their numbers in RDB files.</summary>
internal enum DumpedType : byte
{
    /// <summary>A string.</summary>
    String = 0,

    /// <summary>A hash: the number of its fields, then each with its value.</summary>
    Hash = 4,

    /// <summary>A hash of few fields, before Redis 7.</summary>
    HashInZiplist = 13,

    /// <summary>A hash of few fields, since Redis 7.</summary>
    HashInListpack = 16,

    /// <summary>
    /// Since Redis 7.4, a small hash in which a field has or had an expiry: a time (8 bytes), then a listpack of
    /// field, value and expiry (0 for none).
    /// </summary>
    HashInListpackWithExpiry = 25,
}

/// <summary>The value of a payload.</summary>
internal readonly ref struct DumpedValue
{
    // Valkey 9 numbers its formats from here. Its types above 21 differ from those of Redis.
    private const int FirstValkeyVersion = 80;

    private const string FieldsExpire = "the hash has fields with their own expiry, which is not supported; "
        + "remove it with HPERSIST before DUMP";

    private readonly bool _isTooLong;

    /// <summary>Reads a payload whose footer is right.</summary>
    /// <param name="payload">All of it.</param>
    /// <param name="maxLength">How long a compressed string may be, and a field together with its value.</param>
    public DumpedValue(ReadOnlySpan<byte> payload, int maxLength)
    {
        var input = new ByteCursor(payload[..^DumpPayload.FooterBytes]);
        var isValkey = DumpPayload.VersionOf(payload) >= FirstValkeyVersion;
        var type = input.Byte();
        switch ((DumpedType)type)
        {
            case DumpedType.String:
                Text = RdbText.Read(ref input, maxLength, ref _isTooLong);
                break;
            case DumpedType.Hash:
                Fields = ReadFields(ref input, maxLength, ref _isTooLong);
                break;
            case DumpedType.HashInListpack:
                Fields = PackedList.ReadListpack(RdbText.Read(ref input, maxLength, ref _isTooLong)) ?? [];
                break;
            case DumpedType.HashInZiplist:
                Fields = PackedList.ReadZiplist(RdbText.Read(ref input, maxLength, ref _isTooLong)) ?? [];
                break;
            case DumpedType.HashInListpackWithExpiry when !isValkey:
                input.Take(sizeof(long));
                var triples = PackedList.ReadListpack(RdbText.Read(ref input, maxLength, ref _isTooLong)) ?? [];
                Fields = triples.Count % 3 == 0 ? [.. triples.Where(static (_, i) => i % 3 != 2)] : [];
                if (triples.Chunk(3).Any(static triple => triple is [_, _, not [(byte)'0']]))
                    Unsupported = FieldsExpire;
                break;
            default:
                input.Fail();
                Unsupported = Describe(type, isValkey);
                break;
        }
        _isTooLong |= Fields?.Chunk(2).Any(pair => pair.Sum(static part => (long)part.Length) > maxLength) == true;
        IsValid = !input.HasFailed && input.Remaining == 0 && !_isTooLong && Unsupported is null
            && (Fields is null || IsHash(Fields));
    }

    /// <summary>The string; empty for a hash.</summary>
    public ReadOnlySpan<byte> Text { get; }

    /// <summary>Of a hash, its fields and their values in turns; null for a string.</summary>
    public List<byte[]>? Fields { get; }

    /// <summary>False when there is no value that this store knows.</summary>
    public bool IsValid { get; }

    /// <summary>True when that is since a compressed string, or a field with its value, is too long.</summary>
    public bool IsTooLong => _isTooLong;

    /// <summary>Why a value that Redis or Valkey can hold can't be stored here; null for any other payload.</summary>
    public string? Unsupported { get; }

    private static string? Describe(byte type, bool isValkey)
    {
        if (type == 22 || (type is 23 or 24 && !isValkey))
            return FieldsExpire;
        var name = type switch
        {
            1 or 10 or 14 or 18 => "a list",
            2 or 11 or 20 => "a set",
            3 or 5 or 12 or 17 => "a sorted set",
            6 or 7 => "of a module's type",
            15 or 19 or 21 => "a stream",
            _ => $"of RDB type {type}",
        };
        return $"the value is {name}; only strings and hashes are supported";
    }

    // Of a repeated field, one value would be dropped.
    private static bool IsHash(List<byte[]> fields)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        return fields.Count > 0 && fields.Count % 2 == 0
            && fields.Chunk(2).All(pair => names.Add(Encoding.Latin1.GetString(pair[0])));
    }

    private static List<byte[]> ReadFields(scoped ref ByteCursor input, int maxLength, scoped ref bool isTooLong)
    {
        var fields = new List<byte[]>();
        for (var left = 2 * RdbText.ReadLength(ref input); left > 0 && !input.HasFailed; left--)
            fields.Add(RdbText.Read(ref input, maxLength, ref isTooLong).ToArray());
        return fields;
    }
}
