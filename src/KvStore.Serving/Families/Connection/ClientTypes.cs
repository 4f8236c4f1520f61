using KvStore.Commands.Execution;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Connection;

/// <summary>The kinds of connections that CLIENT LIST and CLIENT KILL tell apart.</summary>
internal enum ClientType
{
    /// <summary>One that sends commands.</summary>
    Normal,

    /// <summary>One from the master of a replica. There is none here.</summary>
    Master,

    /// <summary>One from a replica. There is none here: peers talk to each other by other ways.</summary>
    Follower,

    /// <summary>One that has subscribed to something.</summary>
    PubSub,
}

/// <summary>Their names.</summary>
internal static class ClientTypes
{
    /// <summary>Reads a type; false where there is none of the name.</summary>
    public static bool TryRead(ref CommandContext context, int index, out ClientType? type)
    {
        type = context.Is(index, "NORMAL"u8) ? ClientType.Normal
            : context.Is(index, "MASTER"u8) || context.Is(index, "PRIMARY"u8) ? ClientType.Master
            : context.Is(index, "REPLICA"u8) || context.Is(index, "SLAVE"u8) ? ClientType.Follower
            : context.Is(index, "PUBSUB"u8) ? ClientType.PubSub
            : null;
        return type is not null;
    }

    /// <summary>What a connection is.</summary>
    public static ClientType Of(ClientSession client) => client.IsSubscribed ? ClientType.PubSub : ClientType.Normal;
}
