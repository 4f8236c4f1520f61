// Add this file to a program that was written for 0.1.0, whose source then compiles unchanged.
// These types have moved. A library cannot give a type two names, and a second type would not do: NodeSettings.Users
// takes a dictionary of exactly one. Aliases can, but only in the program that uses them.
global using CommandFigures = KvStore.Commands.Views.Statistics.CommandFigures;
global using ConfiguredUsers = KvStore.Commands.Users.ConfiguredUsers;
global using Credential = KvStore.Commands.Sessions.Credential;
global using ErrorFigure = KvStore.Commands.Views.Statistics.ErrorFigure;
global using ExecutorFigures = KvStore.Commands.Views.Statistics.ExecutorFigures;
global using GroupStatus = KvStore.Commands.Views.Shards.GroupStatus;
global using KeyPattern = KvStore.Commands.Sessions.KeyPattern;
global using KeyspaceEventClasses = KvStore.Commands.Views.KeyspaceEventClasses;
global using KeyspaceEvents = KvStore.Commands.Views.KeyspaceEvents;
global using NodeCard = KvStore.Core.Replication.Messages.NodeHeartbeat;
global using ShardNode = KvStore.Commands.Views.Shards.ShardNode;
global using ShardStatus = KvStore.Commands.Views.Shards.ShardStatus;
global using UserRules = KvStore.Commands.Sessions.UserRules;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;

// For the program's using directives.
namespace KvStore.Commands.Access { }
namespace KvStore.Commands.Accounts { }
namespace KvStore.Commands.Notifications { }
namespace KvStore.Commands.Shards { }
namespace KvStore.Commands.Statistics { }

namespace KvStore.Node
{
    internal static class FormerMembers
    {
        extension(ShardNode node)
        {
            public NodeCard Card => node.Heartbeat;
        }

        extension(SlotMap map)
        {
            public System.Collections.Generic.IReadOnlyList<ReplicaId> Keepers => map.Acceptors;
        }

        // A group's slots were a RangeSet before there were pins.
        extension(KeyRegion region)
        {
            public ulong Bits => region.Unpinned.Bits;

            public int Count => region.Unpinned.Count;

            public bool Contains(int range) => region.Unpinned.Contains(range);

            public bool ContainsSlot(int slot) => region.Unpinned.ContainsSlot(slot);

            public System.Collections.Generic.IEnumerable<(int First, int Last)> SlotRuns() =>
                region.Unpinned.SlotRuns();
        }
    }
}
