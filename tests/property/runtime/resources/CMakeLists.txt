# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(runtime_resources_property
  SOURCES attributes_property.cpp ranges_property.cpp reservations_property.cpp
          resources_property.cpp
  DEPENDS agora::runtime_resources)
