using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views.Modules;

namespace KvStore.Migration.Import.Redis;

/// <summary>
/// Skips the parts of an RDB file that this store has no use for. Numbers are RDB lengths unless a size is given.
/// <code>
/// module data = { 1 number | 2 number | 3 (4 bytes) | 4 (8 bytes) | 5 string }, 0
/// key data    = count, { class (4 bytes), module data }
/// array       = count, ( 0 | 1 next index ), { index, ( 0 string | 1 (8 bytes) | 2 (8 bytes) | 3 string ) }
/// </code>
/// </summary>
internal static class ForeignValues
{
    /// <summary>Since Redis 8.8.</summary>
    private const byte ArrayType = 28;

    // With this budget, every string is skipped instead of loaded.
    private static DumpBudget NoStrings => new(maxLength: 0);

    public static bool CanSkip(DumpFormat format) => format.Type == ArrayType && !format.IsValkey;

    /// <summary>Skips a value for which <see cref="CanSkip"/> is true, and returns its type as TYPE names it.</summary>
    public static string Skip(ref ByteCursor input)
    {
        SkipArray(ref input);
        return "array";
    }

    /// <summary>Skips the data after the ID of a module's type, and returns the type's name.</summary>
    public static string SkipModule(ulong id, ref ByteCursor input)
    {
        SkipModuleData(ref input);
        return ModuleDump.NameOf(id);
    }

    /// <summary>Skips the data that modules have attached to the next key, since Redis 8.6.</summary>
    public static void SkipKeyData(ref ByteCursor input)
    {
        for (var left = RdbText.ReadLength(ref input); left > 0; left--)
        {
            input.Take(sizeof(int));
            SkipModuleData(ref input);
        }
    }

    private static void SkipModuleData(ref ByteCursor input)
    {
        var budget = NoStrings;
        for (var tag = RdbText.ReadLength(ref input); tag != 0; tag = RdbText.ReadLength(ref input))
        {
            if (tag is 1 or 2)
                RdbText.ReadLength(ref input);
            else if (tag is 3 or 4)
                input.Take(tag == 3 ? 4u : 8u);
            else if (tag == 5)
                RdbText.Read(ref input, budget);
            else
                input.Fail();
        }
    }

    private static void SkipArray(ref ByteCursor input)
    {
        var budget = NoStrings;
        var left = RdbText.ReadLength(ref input);
        if (RdbText.ReadLength(ref input) != 0)
            RdbText.ReadLength(ref input);
        for (; left > 0; left--)
        {
            RdbText.ReadLength(ref input);
            var tag = RdbText.ReadLength(ref input);
            if (tag is 0 or 3)
                RdbText.Read(ref input, budget);
            else if (tag is 1 or 2)
                input.Take(sizeof(long));
            else
                input.Fail();
        }
    }
}
