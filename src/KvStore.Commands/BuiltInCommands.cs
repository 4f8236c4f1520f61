using System.Collections.Immutable;
using KvStore.Commands.Execution;
using KvStore.Commands.Families.Administration;
using KvStore.Commands.Families.Bits;
using KvStore.Commands.Families.Cluster;
using KvStore.Commands.Families.Connection;
using KvStore.Commands.Families.Diagnostics;
using KvStore.Commands.Families.Expiry;
using KvStore.Commands.Families.Functions;
using KvStore.Commands.Families.Geo;
using KvStore.Commands.Families.Hashes;
using KvStore.Commands.Families.HyperLogLogs;
using KvStore.Commands.Families.Introspection;
using KvStore.Commands.Families.Json;
using KvStore.Commands.Families.Keys;
using KvStore.Commands.Families.Lists;
using KvStore.Commands.Families.PubSub;
using KvStore.Commands.Families.Scripts;
using KvStore.Commands.Families.Search;
using KvStore.Commands.Families.Sentinel;
using KvStore.Commands.Families.Server;
using KvStore.Commands.Families.Sets;
using KvStore.Commands.Families.Shards;
using KvStore.Commands.Families.SortedSets;
using KvStore.Commands.Families.Sorting;
using KvStore.Commands.Families.Streams;
using KvStore.Commands.Families.Strings;
using KvStore.Commands.Families.Transactions;
using KvStore.Commands.Families.Transfers;
using KvStore.Commands.Families.Users;
using KvStore.Commands.Families.Watching;

namespace KvStore.Commands;

/// <summary>
/// The commands beside those of modules. Each folder has a family: the methods, and a table of its commands. A new
/// command is a method in its family's folder and an entry in that table; a new family is a folder and its table here.
/// </summary>
internal static class BuiltInCommands
{
    /// <summary>The newest version of Redis whose data commands are all in the table.</summary>
    public const string RedisVersion = "7.4.0";

    /// <summary>Makes the one table. It can be called only once, because a command knows its place in it.</summary>
    public static CommandTable TableWith(params ImmutableArray<TypeModule> modules) => new(
        [
            .. StringTable.Commands,
            .. BitTable.Commands,
            .. HashTable.Commands,
            .. ListTable.Commands,
            .. SetTable.Commands,
            .. SortedSetTable.Commands,
            .. GeoTable.Commands,
            .. StreamTable.Commands,
            .. JsonTable.Commands,
            .. modules.SelectMany(static module => module.Commands),
            .. SearchTable.Commands,
            .. HyperLogLogTable.Commands,
            .. KeyTable.Commands,
            KvWatchCommand.Spec,
            .. SortTable.Commands,
            .. TransferTable.Commands,
            .. ObjectTable.Commands,
            .. ExpiryTable.Commands,
            .. TransactionTable.Commands,
            .. ConnectionTable.Commands,
            .. PubSubTable.Commands,
            .. ServerTable.Commands,
            .. ScriptTable.Commands,
            .. IntrospectionTable.Commands,
            .. DiagnosticsTable.Commands,
            .. UserTable.Commands,
            .. FunctionTable.Commands,
            .. ClusterTable.Commands,
            .. SentinelTable.Commands,
            .. ShardTable.Commands,
            .. AdministrationTable.Commands,
        ],
        [("delete", "del"), ("exit", "quit")])
    {
        Types = new(
            [new HashType(), new ListType(), new SetType(), new SortedSetType(), new StreamType(), new JsonType()],
            [.. modules]),
    };
}
