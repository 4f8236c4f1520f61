using System.Text;
using KvStore.Commands;
using KvStore.Commands.Execution;

namespace KvStore.Bench.Scaling;

/// <summary>The cases of all data commands. <c>Template</c> has their notation.</summary>
internal static partial class Cases
{
    public static IReadOnlyList<Fixture> All =>
    [
        Hash, ExpiringHash, List, Set, Integers, SortedSet, Lexical, Geo, Stream, Text, Bitmap, Sketch, Json, Bloom,
        Cuckoo, CountMin, TopK, Digest, Series, Keys,
    ];

    private static Fixture Text => new("string", "SET k BYTES", "SET few abcdefgh",
    [
        "GET k", "GETV k", "STRLEN k", "GETRANGE k N/2 N/2", "SUBSTR k 0 -1", "DIGEST k", "LCS k few LEN", "DUMP k",
        "SET k BYTES", "PUT k BYTES", "SETNX k v", "GETSET k BYTES", "CAS k BYTES BYTES", "SETEX k 9999 BYTES",
        "PSETEX k 9999000 BYTES", "GETEX k EX 9999", "EXPIRE k 9999", new("GETDEL k", "SET k BYTES"),
        new("DELEX k IFEQ BYTES", "SET k BYTES"), new("DELIFEQ k BYTES", "SET k BYTES"), new("COPY k d", "UNLINK d"),
        new("RENAME k d", "RENAME d k"), "APPEND k v", "SETRANGE k N/2 v",
    ]);

    // A string that is changed in place has another form than one that is set.
    private static Fixture Bitmap => new("bitmap", "SETRANGE k 1 BYTES", "SETBIT k 1 1; SETRANGE zeros N v",
    [
        "GET k", "GETBIT k N/2", new("SETBIT k N/2 1", "SETBIT k N/2 0"), "BITCOUNT k", "BITCOUNT k 1 N BIT",
        "BITPOS zeros 1", "BITFIELD k INCRBY u8 N/2 1", "BITFIELD_RO k GET u8 N/2", "BITFIELD_RO k (GET u8 #)",
        "BITOP XOR d k zeros", "BITOP NOT d k",
    ]);

    private static Fixture Sketch => new("HyperLogLog", "PFADD k (m:#)", "PFADD tenth (m:#)",
    [
        "PFADD k v", "PFADD k (m:#)", "PFCOUNT k", "PFCOUNT k tenth", new("PFMERGE d k tenth", "UNLINK d"),
        "PFDEBUG GETREG k",
    ]);

    private static Fixture Json => new("JSON", """JSON.SET k $ {"a":[ONES],"n":1,"b":true,"s":"","o":{}}""", "",
    [
        "JSON.GET k", "JSON.GET k $.n", "JSON.MGET k $.n", "JSON.TYPE k $.n", "JSON.STRLEN k $.s", "JSON.ARRLEN k $.a",
        "JSON.ARRINDEX k $.a 2", "JSON.OBJLEN k", "JSON.OBJKEYS k", "JSON.RESP k $.n", "JSON.DEBUG MEMORY k",
        "JSON.SET k $.n 1", "JSON.MSET k $.n 1", """JSON.MERGE k $.o {"v":1}""",
        new("JSON.DEL k $.n", "JSON.SET k $.n 1"), new("JSON.FORGET k $.n", "JSON.SET k $.n 1"),
        new("JSON.CLEAR k $.n", "JSON.SET k $.n 1"), "JSON.NUMINCRBY k $.n 1", "JSON.NUMMULTBY k $.n -1",
        "JSON.NUMPOWBY k $.n 1", "JSON.TOGGLE k $.b", "JSON.STRAPPEND k $.s \"v\"", "JSON.ARRAPPEND k $.a 1",
        "JSON.ARRINSERT k $.a N/2 1", "JSON.ARRPOP k $.a", new("JSON.ARRTRIM k $.a 1 -1", "JSON.ARRAPPEND k $.a 1"),
    ]);

    private static Fixture Bloom => new("Bloom filter", "BF.INSERT k CAPACITY N ITEMS (m:#)", "",
    [
        "BF.ADD k v", "BF.MADD k (m:#)", "BF.INSERT k ITEMS v", "BF.EXISTS k v", "BF.MEXISTS k (m:#)", "BF.CARD k",
        "BF.INFO k", new("BF.RESERVE d 0.01 N", "UNLINK d"), "DUMP k", new("RENAME k d", "RENAME d k"),
        "BF.SCANDUMP k 1", "BF.DEBUG k",
    ]);

    private static Fixture Keys => new("keys", "MSET (m:# #)", "",
    [
        "DBSIZE", "RANDOMKEY", "KEYS *", "KEYS *none", "SCAN 0", "SCAN 0 COUNT N/10", "MGET (m:#)", "EXISTS (m:#)",
        "INCR n", "DECR n", "INCRBY n 2", "DECRBY n 2", "INCREX n", "INCRBYFLOAT f 0.5",
        new("LOCK l 9999", "UNLINK l"), "UNLOCK l 1", "MSET (m:# #)", new("MSETNX (m:# #)", Before: "DEL (m:#)"),
        "MSETEX LENGTH (m:# #) EX 9999", new("DEL (m:#)", "MSET (m:# #)"), new("SWAPDB 0 1", "SWAPDB 0 1"),
        new("UNLINK m:N/2", "SET m:N/2 v"), new("FLUSHDB", Before: "FILL"), new("FLUSHALL", Before: "FILL"),
    ]);

    /// <summary>The commands of the table that read or write keys, and have no case. Search has its own.</summary>
    public static IEnumerable<string> Missing() => StoreCommands.Table.WithSubcommands
        .Where(static spec => spec.Has(CommandFlags.Write | CommandFlags.ReadOnly)
            // A case cannot spell a binary chunk.
            && !spec.Name.EndsWith(".loadchunk", StringComparison.Ordinal)
            && spec.Group is not ("scripting" or "search")
            && !spec.Name.StartsWith("kvdata|", StringComparison.Ordinal)
            && spec.Name is not ("lolwut" or "kvwatch" or "kvresume"))
        .Except(All.SelectMany(static fixture => fixture.Cases).Select(SpecOf))
        .Select(static spec => spec.Name);

    public static CommandSpec SpecOf(Case of)
    {
        var words = of.Command.Split(' ');
        return StoreCommands.Table.FindFull(Encoding.ASCII.GetBytes(string.Join('|', words.Take(2))))
            ?? StoreCommands.Table.Find(Encoding.ASCII.GetBytes(words[0]))
            ?? throw new InvalidOperationException($"'{of.Command}' is not in the command table.");
    }
}
