using System.Collections.Immutable;
using KvStore.Commands.Execution;
using KvStore.DataTypes.Bits;
using KvStore.DataTypes.Expiry;
using KvStore.DataTypes.Geo;
using KvStore.DataTypes.Hashes;
using KvStore.DataTypes.HyperLogLogs;
using KvStore.DataTypes.Json;
using KvStore.DataTypes.Lists;
using KvStore.DataTypes.Sets;
using KvStore.DataTypes.SortedSets;
using KvStore.DataTypes.Sorting;
using KvStore.DataTypes.Streams;
using KvStore.DataTypes.Strings;
using KvStore.Serving.Families.Administration;
using KvStore.Serving.Families.Cluster;
using KvStore.Serving.Families.Connection;
using KvStore.Serving.Families.Diagnostics;
using KvStore.Serving.Families.Functions;
using KvStore.Serving.Families.Introspection;
using KvStore.Serving.Families.Keys;
using KvStore.Serving.Families.PubSub;
using KvStore.Serving.Families.Scripts;
using KvStore.Serving.Families.Search;
using KvStore.Serving.Families.Sentinel;
using KvStore.Serving.Families.Server;
using KvStore.Serving.Families.Shards;
using KvStore.Serving.Families.Transactions;
using KvStore.Serving.Families.Transfers;
using KvStore.Serving.Families.Users;
using KvStore.Serving.Families.Watching;

namespace KvStore.Serving;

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
